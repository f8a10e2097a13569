// Reads what an end-to-end suite declares in the docblock at its top, such as `/** @needs docker all-cpu */`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** test/README.md explains each word. */
const NEEDS = [
  'only-node',
  'docker',
  'any-runtime',
  'network',
  'little-cpu',
  'much-cpu',
  'most-cpu',
  'all-cpu',
  'all-cpu-when-long',
];
const PRAGMA = /^(?:\/\*\*| \*) @needs\b(.*?)(?:\*\/)?$/gm;

/** Returns the set of words after `@needs`. Throws if a word is unknown. */
export function readNeeds(root, path) {
  const pragmas = readFileSync(join(root, path), 'utf8').matchAll(PRAGMA);
  const words = [...pragmas].flatMap(([, text]) => text.trim().split(/\s+/));
  const unknown = words.find((word) => !NEEDS.includes(word));
  if (unknown !== undefined)
    throw new Error(`${path}: unknown word "${unknown}" after @needs. Use these words: ${NEEDS.join(', ')}`);
  return new Set(words);
}

/** Whether the suite's own file asks if the run is long, or has properties, which get more cases then. */
export function hasLongVariant(root, path) {
  return /\b(isLong|onlyInLongRun|fast-check)\b/.test(readFileSync(join(root, path), 'utf8'));
}
