'use strict';
// Lets Node's `require` load the TypeScript sources. It takes a file's code from `dist` if that is up to date.
const { readFileSync, statSync } = require('node:fs');
const Module = require('node:module');
const { join, relative } = require('node:path');
const { pathToFileURL } = require('node:url');

const root = join(__dirname, '../..');
const { imports, exports: entries } = require('../../package.json');
const { jsc } = JSON.parse(readFileSync(join(root, '.swcrc'), 'utf8'));

function compiledCode(file) {
  const built = join(root, 'dist', relative(root, file)).replace(/\.ts$/, '.js');
  // A program that only loads the bundle has no map.
  if (statSync(`${built}.map`, { throwIfNoEntry: false })?.mtimeMs > statSync(file).mtimeMs)
    return `${readFileSync(built, 'utf8')}\n//# sourceMappingURL=${pathToFileURL(built).href}.map`;
  return require('@swc/core').transformFileSync(file, {
    swcrc: false,
    jsc: { ...jsc, transform: { ...jsc.transform, react: { runtime: 'automatic' } } },
    module: { type: 'commonjs' },
    sourceMaps: 'inline',
    inlineSourcesContent: false,
  }).code;
}

/** The flag `--conditions=nestor-source` would also reach the threads and processes that tests start from `dist`. */
function sourceFor(request) {
  if (request.startsWith('#')) return join(root, imports['#*']['nestor-source'].replace('*', request.slice(1)));
  const [, entry] = /^@?nestor\/(testing|operator|microservices)$/.exec(request) ?? [];
  if (entry !== undefined) return join(root, entries[`./${entry}`]['nestor-source']);
  // TypeScript demands this extension in `import()`.
  return request.startsWith('.') ? request.replace(/\.js$/, '') : request;
}

const resolveFilename = Module._resolveFilename;
Module._resolveFilename = (request, parent, ...rest) =>
  resolveFilename(/\.tsx?$/.test(parent?.filename) ? sourceFor(request) : request, parent, ...rest);
for (const extension of ['.ts', '.tsx'])
  Module._extensions[extension] = (module, file) => module._compile(compiledCode(file), file, 'commonjs');
process.setSourceMapsEnabled(true);
