// Compiles apps and libs to `dist`, file by file, as .swcrc says. `@swc/cli` would do the same, but starts more slowly and has
// dozens of dependencies.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { transformFile } from '@swc/core';
import { files, isQuickBuild, root } from './steps.mjs';

const { exclude, $schema: _, ...options } = JSON.parse(readFileSync(join(root, '.swcrc'), 'utf8'));
const withSlashes = (path) => path.replaceAll(sep, '/');
const sources = [...files(join(root, 'apps'), join(root, 'libs'))]
  .map((path) => withSlashes(relative(root, path)))
  .filter((path) => /\.(ts|pl)$/.test(path) && !exclude.some((pattern) => new RegExp(pattern).test(path)));

/** An `index.ts` loads a file when one of its exports is first used, so that a process loads only what it needs of a library. */
function optionsFor(source) {
  if (basename(source) !== 'index.ts') return options;
  const reexports = readFileSync(source, 'utf8').matchAll(/^export \{[^}]*\} from '(.+)';$/gm);
  const lazy = [...options.module.lazy, ...Array.from(reexports, ([, specifier]) => specifier)];
  return { ...options, module: { ...options.module, lazy } };
}

async function compile(path) {
  const source = join(root, path);
  const target = join(root, 'dist', path.replace(/\.ts$/, '.js'));
  mkdirSync(dirname(target), { recursive: true });
  if (path.endsWith('.pl')) return copyFileSync(source, target);
  const sourceFileName = withSlashes(relative(dirname(target), source));
  const own = { swcrc: false, sourceFileName, sourceMaps: !isQuickBuild };
  const { code, map } = await transformFile(source, { ...optionsFor(source), ...own });
  if (isQuickBuild) return writeFileSync(target, code);
  writeFileSync(target, `${code}\n//# sourceMappingURL=${basename(target)}.map`);
  writeFileSync(`${target}.map`, map);
}

// swc compiles in libuv's thread pool.
await Promise.all(sources.map(compile));
