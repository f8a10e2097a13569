// Runs tests and prints one closing line that counts them. `--help` lists the options, and test/README.md explains them.
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
require('../tools/jest/require-typescript.cjs');
process.exitCode = await require('../tools/test-runner/main.ts').main(process.argv.slice(2));
