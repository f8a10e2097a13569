import { createRequire } from 'node:module';

/** Loads a helper of the tests, which is written in TypeScript. Paths are relative to this folder. */
export const requireHelper = createRequire(import.meta.url);

requireHelper('../../tools/jest/require-typescript.cjs');
// Source maps would slow down the process that generates the load.
process.setSourceMapsEnabled(false);
