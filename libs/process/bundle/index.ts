import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';

/** The exports of `bundle.js`, which `scripts/bundle.mjs` writes. */
export interface Bundle {
  /** Run a program, or load a module, by its path in `dist`. */
  readonly entries: Readonly<Record<string, () => unknown>>;
  /** Loads what the programs load at their start, without running them. */
  readonly preload: () => void;
}

type Wrapper = (exports: object, require: NodeJS.Require, module: { exports: object }, dist: string) => void;

const dist = join(__dirname, '../../..');
const file = join(dist, 'bundle.js');
/** Compiled code. V8 ignores it if it belongs to other source text, or another version of V8 wrote it. */
export const cacheFile = join(dist, 'bundle.cache');

let bundle: Bundle | undefined;

/** Loads an entry of the bundle. */
export function loadEntry(path: string): unknown {
  bundle ??= evaluate(compile(readCache()));
  const entry = bundle.entries[path];
  if (entry === undefined) throw new Error(`${file} has no entry ${path}`);
  return entry();
}

export function compile(cachedData?: Buffer): Script {
  // All characters are ASCII, and V8 stores Latin-1 strings in half the memory.
  return new Script(readFileSync(file, 'latin1'), { filename: file, ...(cachedData && { cachedData }) });
}

export function evaluate(script: Script): Bundle {
  const module = { exports: {} };
  (script.runInThisContext() as Wrapper)(module.exports, createRequire(file), module, dirname(file));
  return module.exports as Bundle;
}

function readCache(): Buffer | undefined {
  try {
    return readFileSync(cacheFile);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
