// Runs a cluster in one process, like `nestor up`, and starts informers on its bus on command of the parent process.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { serveInformers } from './informers.mjs';

const require = createRequire(import.meta.url);
const { createInProcessBus } = require('../../../dist/libs/bus/index.js');
const { systemClock: clock } = require('../../../dist/libs/machinery/index.js');
const { users } = require('../../../dist/libs/process/index.js');
const { silentLogger } = require('../../../dist/libs/telemetry/index.js');
const { ClusterConfig, startCluster } = require('../../../dist/apps/composition/index.js');
const { dataDirectory, ensureDataDirectory, stateOnDisk } = require('../../../dist/libs/cluster/index.js');

const { directory: home, nodes } = JSON.parse(process.env.BENCH);
const directory = dataDirectory(home);
await ensureDataDirectory(directory);
const logger = silentLogger();
const bus = createInProcessBus({ clock, random: Math.random, logger });
serveInformers(async () => ({ bus, user: users.informers }));
const cluster = await startCluster({
  state: stateOnDisk(directory),
  config: new ClusterConfig(new Map()).with(
    { port: 0, runtime: 'fake', 'components.gateway.GATEWAY_WORKERS': 0 },
    'bench',
  ),
  nodeNames: Array.from({ length: nodes }, (_, index) => `node-${index}`),
  bus,
  logger,
  progress: () => undefined,
  signal: new AbortController().signal,
});
process.once('SIGTERM', () => cluster.stop().then(() => process.exit(0)));
process.send({ server: cluster.server, kubeconfig: readFileSync(directory.kubeconfig, 'utf8') });
