// Runs many node agents in one process. Each has its own certificate, bus connection and informers.
// The argument is a JSON file with the environment of each agent.
import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
const { component } = require('../../../dist/apps/node-agent/component.js');
const { runProcess } = require('../../../dist/libs/process/index.js');

// All agents listen to the stop signal of the process.
setMaxListeners(0);
await runProcess(JSON.parse(readFileSync(process.argv[2], 'utf8')).map((env) => ({ component, env })));
