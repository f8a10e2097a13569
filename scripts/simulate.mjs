// `npm run simulate -- --seed 7`: runs the control plane in a deterministic simulation (test/standalone/control-plane).
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
// Timeouts must not depend on the machine.
delete process.env.NESTOR_TIMEOUT_FACTOR;
require('../tools/jest/require-typescript.cjs');
// Source maps slow down the start and each logged error.
process.setSourceMapsEnabled(process.argv.includes('--trace'));
process.exitCode = await require('../test/standalone/control-plane/command.ts').runCommand(process.argv.slice(2));
