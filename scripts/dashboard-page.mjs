// Bundles the page of the dashboard into `dist/apps/dashboard/ui`. Names of assets contain a hash of their content, so that
// browsers may keep them for ever.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const source = join(root, 'apps/dashboard/ui');
const output = join(root, 'dist/apps/dashboard/ui');

/** Leaves out a library of which the page uses nothing. Otherwise one function of `#servers-api` would bring in all of `#machinery`. */
const pureLibraries = {
  name: 'pure-libraries',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^#/ }, ({ path, importer }) =>
      importer.startsWith(join(root, 'libs'))
        ? { path: join(root, 'libs', path.slice(1), 'index.ts'), sideEffects: false }
        : undefined,
    ),
};

const options = {
  absWorkingDir: root,
  outdir: join(output, 'assets'),
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  loader: { '.svg': 'copy' },
  bundle: true,
  plugins: [pureLibraries],
  platform: 'browser',
  conditions: ['nestor-source', 'module'],
  target: ['chrome111', 'firefox113', 'safari16.4'],
  tsconfigRaw: { compilerOptions: { jsx: 'react-jsx' } },
  define: { 'process.env.NODE_ENV': '"production"' },
  minify: true,
  legalComments: 'linked',
  metafile: true,
  write: false,
  logLevel: 'error',
};
const entry = (path) => join(source, path);
const builds = await Promise.all([
  build({
    ...options,
    format: 'esm',
    splitting: true,
    entryPoints: [entry('src/main.tsx'), entry('src/styles.css'), entry('icon.svg')],
  }),
  // Not a module, since modules run after the first paint.
  build({ ...options, format: 'iife', entryPoints: [entry('src/preferences.ts')] }),
]);

rmSync(output, { recursive: true, force: true });
mkdirSync(join(output, 'assets'), { recursive: true });
for (const { path, contents } of builds.flatMap(({ outputFiles }) => outputFiles)) {
  writeFileSync(path, contents);
  if (contents.length > 1024) writeFileSync(`${path}.gz`, gzipSync(contents, { level: 9 }));
}
const outputs = Object.entries(Object.assign({}, ...builds.map(({ metafile }) => metafile.outputs)));
// For the licence notices.
writeFileSync(join(root, 'dist/page.inputs'), outputs.flatMap(([, { inputs }]) => Object.keys(inputs)).join('\n'));

/** The asset made from an entry point, and the chunks that it needs at once. */
function asset(name) {
  const [path, { imports }] = outputs.find(([, { entryPoint }]) => entryPoint === `apps/dashboard/ui/${name}`);
  return {
    url: `/assets/${basename(path)}`,
    chunks: imports.filter(({ kind }) => kind === 'import-statement').map(({ path: chunk }) => basename(chunk)),
  };
}

const main = asset('src/main.tsx');
const values = {
  main: main.url,
  styles: asset('src/styles.css').url,
  preferences: asset('src/preferences.ts').url,
  icon: asset('icon.svg').url,
  preload: main.chunks.map((chunk) => `<link rel="modulepreload" href="/assets/${chunk}" />`).join('\n    '),
};
const template = readFileSync(join(source, 'index.html'), 'utf8');
writeFileSync(
  join(output, 'index.html'),
  template.replace(/%(\w+)%/g, (_, name) => values[name]),
);
