// `npm run mistakes -- settings-not-saved`: plants mistakes in a copy of the checkout, and checks that the gate finds them (test/mistakes).
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
require('../tools/jest/require-typescript.cjs');
process.exitCode = await require('../test/mistakes/command.ts').runCommand(process.argv.slice(2));
