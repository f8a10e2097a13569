// Writes the public interface of a built checkout to a file. Usage: node write-record.mjs CHECKOUT FILE
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const [checkout, file] = process.argv.slice(2);
if (file === undefined) throw new Error('usage: node write-record.mjs CHECKOUT FILE');

// Settings in the environment would change the cluster, and the defaults of some flags.
for (const name of Object.keys(process.env)) if (!['PATH', 'HOME', 'TMPDIR'].includes(name)) delete process.env[name];

const require = createRequire(import.meta.url);
require('../../../tools/jest/require-typescript.cjs');
// Source maps slow down the loading of each file.
process.setSourceMapsEnabled(false);
try {
  const record = await require('./extract/extract-interface.ts').extractInterface(resolve(checkout));
  writeFileSync(file, record.format());
} catch (error) {
  // `nestor up` has installed a handler that would hide the stack of an uncaught error.
  console.error(error);
  process.exit(1);
}
