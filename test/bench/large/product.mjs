import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/** Loads a compiled module, such as `libs/bus`. */
export const load = (path) => require(`../../../dist/${path}`);
