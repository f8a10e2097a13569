// Joins all programs in `dist`, with their dependencies, in `dist/bundle`, and stores V8's compiled code beside it. Otherwise
// `nestor up` would find and compile about 1,700 files, which takes longer than starting a cluster (docs/internals/adr/0030-bundle.md).
// The bundle consists of parts, and a process reads only those that it uses. libs/process/bundle describes the format.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';
import { joinedFiles, readJoinedFile } from './joined-packages.mjs';
import { files, isQuickBuild } from './steps.mjs';
import { readInputs } from './third-party.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const dist = join(root, 'dist');
const output = join(dist, 'bundle');
const { scriptName } = createRequire(import.meta.url)(join(dist, 'libs/process/bundle/index.js'));

const apps = readdirSync(join(dist, 'apps')).filter((name) => existsSync(join(dist, 'apps', name, 'main.js')));
const host = 'apps/test-kit/src/host.js';
const programs = [...apps.map((name) => `apps/${name}/main.js`), 'apps/gateway/worker.js', host];
const cli = 'apps/nestor/src/cli/cli.js';
const compiler = 'libs/process/bundle/compile.js';
/** What the commands `up`, `status` and `down` load besides a cluster. */
const preloaded = [
  ...['up', 'status', 'down'].map((name) => `apps/nestor/src/cluster/${name}.js`),
  'apps/local/src/up/foreground.js',
  'apps/composition/src/config/resolve-config.js',
];
const declarations =
  /^dist\/apps\/(?!nestor|server).*(component|(?<!from-)settings|cached-fields|reserved|thresholds|sysctls|quota-alarm)\.js$/;
/** What every server needs to report its own problems. The rest of that folder is only for `nestor why`. */
const problemBasics =
  /^dist\/libs\/diagnosis\/src\/(advice|cluster-problems|create-problem|evidence|finding|format|merge-problems|problem|root-causes|subjects|volume-problems)\.js$/;
/** Modules that processes load at their start without the rest of their large folder or package. Each gets a part of its own. */
const loadedAlone = [
  'apps/autoscaler/src/objects/object-state',
  'apps/nestor/src/compose/equivalents',
  'libs/api/src/default-objects/rules',
  'libs/runtime/src/docker/errors',
  'libs/volumes/replicated/src/generations',
  'libs/volumes/replicated/src/objects',
  'libs/volumes/replicated/src/snapshot-api',
  'libs/volumes/replicated/src/snapshot-names',
].map((path) => `dist/${path}.js`);
/** Most of rxjs and fast-json-stringify. Nest and Fastify need only the other modules of these packages to start and to serve requests. */
const rarelyLoaded = [
  /^node_modules\/rxjs\/.*\/internal\/operators\/(?!(OperatorSubscriber|map|mergeAll|mergeInternals|mergeMap|observeOn|subscribeOn)\.js)/,
  /^node_modules\/rxjs\/.*\/internal\/observable\/(?!(defer|from|innerFrom|of)\.js)/,
  /^node_modules\/fast-json-stringify\/(index|lib\/schema-validator)\.js/,
];
/** Packages that are loaded on first use, from `node_modules`. */
const unbundled = ['pg', 'typeorm'];
/** Optional packages that Nest loads only for features which Nestor does not use. */
const unused = ['@nats-io/transport-node', 'file-type'];
/**
 * Modules that Nestor never calls. dockerode's clients for SSH and BuildKit would double its memory, and need native code. The legacy
 * cryptography of acme-client would add node-forge.
 */
const omitted =
  /[\\/](docker-modem[\\/]lib[\\/]ssh|dockerode[\\/]lib[\\/](session|buildkit)|acme-client[\\/]src[\\/]crypto[\\/]forge)\.js$/;
const omittedCode = "module.exports = () => { throw new Error('the bundle omits this module'); };";

/** All of zod would take 3 MB of a supervisor's heap. The bundle replaces this entry point with the functions that `zodUser` imports. */
const zodEntry = /[\\/]zod[\\/]mini[\\/]index\.cjs$/;
const zodUser = 'libs/servers-api/operations/src/schemas.ts';

/** Changes to the code of packages. */
const patches = [
  // spdy-transport needs wbuf, which calls the deprecated constructor. Node warns of that outside of node_modules.
  { files: /\/wbuf\/index\.js$/, find: 'new Buffer(', replacement: 'Buffer.alloc(' },
  // Nestor does not use Nest's logger, whose date format would load 3 MB of locale data at every start.
  {
    files: /\/@nestjs\/common\/index\.js$/,
    find: 'new Intl.DateTimeFormat(',
    replacement: '((...args) => ({ format: (time) => new Intl.DateTimeFormat(...args).format(time) }))(',
  },
  // That logger also lists the global classes Headers and FormData. Each would load Node's fetch, which takes 30 ms.
  { files: /\/@nestjs\/common\/index\.js$/, find: /(?<=ENTRY_LIST_TYPES = \[)[^\]]+/g, replacement: '' },
  // Nest uses a few of rxjs's 200 modules. Each export is a getter already, which now loads its module.
  {
    files: /\/rxjs\/dist\/cjs\/(operators\/)?index\.js$/,
    find: /var (\w+) = (require\(.*\));\n((?:Object\.defineProperty.*\n)+)/g,
    replacement: (_, name, load, getters) =>
      `var ${name};${getters.replaceAll(`return ${name}.`, `return (${name} ??= ${load}).`)}`,
  },
  // prom-client needs OpenTelemetry only for exemplars, which Nestor does not use.
  {
    files: /\/prom-client\/lib\/metrics\/processCpuTotal\.js$/,
    find: /(const OtelApi = .*\n)([^]*?)(?=const currentSpan = )/g,
    replacement: '$2$1',
  },
  // At the first response, V8 would optimize undici's HTTP parser for 0.3 s, and a command cannot exit until that has ended.
  {
    files: /\/undici\/lib\/dispatcher\/client-h1\.js$/,
    find: 'new WebAssembly.Module(',
    replacement: `(${compileWithoutOptimizing})(`,
  },
];

// esbuild's garbage collector would take a third of its time.
process.env.GOGC ??= '400';
const common = { platform: 'node', target: 'node26', logLevel: 'error' };

/** Leaves out those packages, and optional dependencies that are not installed. */
function resolvePackage({ path, resolveDir }) {
  if (path.startsWith('node:') || [...unbundled, ...unused].includes(path)) return { path, external: true };
  try {
    createRequire(join(resolveDir, 'index.js')).resolve(path);
    return undefined;
  } catch {
    return { path, external: true };
  }
}

async function loadJoinedFile({ path }) {
  return joinedFiles.test(path) ? { contents: await readJoinedFile(path, common) } : undefined;
}

/** @returns one CommonJS module with the used functions of zod */
async function buildUsedZod() {
  const [statement] = /^import \{[^}]*\} from 'zod\/mini';$/m.exec(readFileSync(join(root, zodUser), 'utf8')) ?? [];
  if (statement === undefined) throw new Error(`${zodUser} no longer imports zod/mini: update scripts/bundle.mjs`);
  const contents = statement.replace('import', 'export').replaceAll(/ as \w+/g, '');
  const stdin = { contents, loader: 'ts', resolveDir: root };
  const { outputFiles } = await build({ ...common, stdin, bundle: true, format: 'cjs', write: false });
  return outputFiles[0].text;
}

/**
 * SWC's output is so regular that a search finds its imports, in a fraction of the time that esbuild takes to parse it.
 * @returns our modules that the entries need, by their paths in the project. Imports of packages have no `path` yet
 */
function findOwnModules(entries) {
  const existing = new Set(Array.from(files(dist), inProject));
  const modules = {};
  const paths = new Set(entries.map((path) => `dist/${path}`));
  for (const path of paths) {
    const text = readFileSync(join(root, path), 'utf8');
    const names = new Set(Array.from(text.matchAll(/(?<![\w.])require\(["']([^"']+)["']\)/g), ([, name]) => name));
    const imports = Array.from(names, (original) => ({ original, path: resolveOwn(path, original, existing) }));
    for (const one of imports) if (one.path !== undefined) paths.add(one.path);
    modules[path] = { imports: imports.filter((one) => one.path !== undefined || isPackage(one.original)) };
  }
  return modules;
}

const inProject = (path) => relative(root, path).replaceAll(sep, '/');
const isPackage = (name) => !/^[.#]/.test(name);

/** Undefined for a package, and for a name that only stands in a string or a comment. */
function resolveOwn(importer, name, existing) {
  if (isPackage(name)) return undefined;
  const base = name.startsWith('#') ? `dist/libs/${name.slice(1)}` : posix.join(posix.dirname(importer), name);
  return [base, `${base}.js`, posix.join(base, 'index.js')].find((candidate) => existing.has(candidate));
}

/** @returns the modules that the entries need, by their paths in the project, with their imports */
async function findModules(entries) {
  const own = findOwnModules(entries);
  const ofPackages = Object.values(own).flatMap(({ imports }) => imports.filter(({ path }) => path === undefined));
  const names = new Set(ofPackages.map(({ original }) => original));
  const { metafile } = await build({
    ...common,
    absWorkingDir: root,
    write: false,
    stdin: { contents: [...names].map((name) => `require('${name}');`).join(''), resolveDir: dist, sourcefile: 'all' },
    bundle: true,
    metafile: true,
    plugins: [
      { name: 'packages', setup: ({ onResolve }) => onResolve({ filter: /^[^.#/]/ }, resolvePackage) },
      { name: 'omitted', setup: ({ onLoad }) => onLoad({ filter: omitted }, () => ({ contents: omittedCode })) },
      { name: 'joined', setup: ({ onLoad }) => onLoad({ filter: /@nestjs/ }, loadJoinedFile) },
      { name: 'zod', setup: ({ onLoad }) => onLoad({ filter: zodEntry }, () => ({ contents: '' })) },
    ],
  });
  const { 'dist/all': all, ...packages } = metafile.inputs;
  const resolved = new Map(all.imports.map((one) => [one.original ?? one.path, one]));
  for (const one of ofPackages) Object.assign(one, resolved.get(one.original));
  return { ...packages, ...own };
}

/** @returns the code of a file as CommonJS */
async function readModule(path, { format, imports }) {
  if (omitted.test(path)) return omittedCode;
  if (zodEntry.test(path)) return buildUsedZod();
  if (joinedFiles.test(join(root, path))) return readJoinedFile(join(root, path), common);
  const text = readFileSync(join(root, path), 'utf8').replace(/^#!.*/, '');
  const loader = path.endsWith('.json') ? 'json' : 'js';
  if (loader === 'js' && format !== 'esm' && imports.every(({ kind }) => kind !== 'dynamic-import')) return text;
  // `vm.Script` has no loader for `import()`.
  const supported = { 'dynamic-import': false };
  return (await transform(text, { ...common, sourcefile: path, loader, format: 'cjs', supported })).code;
}

/** Runs in the bundle. The flags are reset, because V8 rejects the code cache while they differ. */
function compileWithoutOptimizing(bytes) {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up --no-wasm-lazy-compilation');
  try {
    return new WebAssembly.Module(bytes);
  } finally {
    setFlagsFromString('--wasm-dynamic-tiering --wasm-tier-up --wasm-lazy-compilation');
  }
}

function applyPatches(path, original) {
  let code = original;
  for (const { find, replacement } of patches.filter(({ files }) => files.test(path))) {
    const patched = code.replaceAll(find, replacement);
    if (patched === code) throw new Error(`${path} no longer contains ${find}: update scripts/bundle.mjs`);
    code = patched;
  }
  return code;
}

function adapt(path, original) {
  const code = applyPatches(path, original);
  if (!path.startsWith('dist/') || !code.includes('__dirname')) return code;
  const folder = JSON.stringify(posix.relative('dist', posix.dirname(path)));
  return `"use strict";const __dirname=require("node:path").join(__dist,${folder});${code}`;
}

/** A package is one part. In our own code each folder is one, down to those in `src`, and in the server's large folders one level deeper. */
function partOf(path) {
  // Each command needs the flags of all groups, but not their actions.
  if (/^dist\/apps\/nestor\/.*-commands\.js$/.test(path)) return posix.dirname(`dist/${cli}`);
  // Each process needs the declarations of all components, but only its own components' code.
  if (declarations.test(path)) return 'dist/apps/declarations';
  if (problemBasics.test(path)) return 'dist/libs/diagnosis/basics';
  if (loadedAlone.includes(path)) return path.replace(/\.js$/, '');
  const depth = path.startsWith('dist/apps/server/') ? 6 : 5;
  const [inPackage] = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [];
  if (rarelyLoaded.some((pattern) => pattern.test(path))) return `${inPackage}/rarely-loaded`;
  return inPackage ?? posix.dirname(path).split('/').slice(0, depth).join('/');
}

/** @returns a comment that gives esbuild the source maps of the modules, for their definitions in a row */
function inputMapComment(paths, definitions) {
  // Sources are relative to the folder of the part's map. Only its depth matters, so the hash need not be known yet.
  const folder = posix.dirname(partOf(paths[0]).replace('dist', 'dist/parts/hash'));
  let line = 1;
  const sections = paths.map((path, index) => {
    const { mappings, names } = JSON.parse(readFileSync(join(root, `${path}.map`), 'utf8'));
    const source = posix.relative(folder, path.replace(/^dist\/(.*)\.js$/, '$1.ts'));
    const offset = { line, column: 0 };
    line += definitions[index].split('\n').length - 1;
    return { offset, map: { version: 3, sources: [source], mappings, names } };
  });
  const map = Buffer.from(JSON.stringify({ version: 3, sections }));
  return `//# sourceMappingURL=data:application/json;base64,${map.toString('base64')}`;
}

/** @returns the code of a part, which is an array with the definitions of its modules, and for our own code its source map */
async function buildPart(paths, modules, numbers) {
  const define = async (path) => {
    const bundled = modules[path].imports.filter(({ external }) => !external);
    const names = JSON.stringify(bundled.map(({ original }) => original));
    const imported = JSON.stringify(bundled.map((one) => numbers.get(one.path)));
    const code = adapt(path, await readModule(path, modules[path]));
    // esbuild keeps comments that start with `!`.
    return `[${names},${imported},function(exports,require,module,__dist){//! ${path}\n${code}\n}],\n`;
  };
  const definitions = await Promise.all(paths.map(define));
  const hasMap = paths[0].startsWith('dist/') && !isQuickBuild;
  const input = `[${definitions.join('')}];\n${hasMap ? inputMapComment(paths, definitions) : ''}`;
  // Short lines, so that a crash does not print the whole part.
  const options = { ...common, minifyWhitespace: true, lineLimit: 120, sourcemap: hasMap, sourcesContent: false };
  const { code, map } = await transform(input, options);
  if (!code.startsWith('['))
    throw new Error(`${partOf(paths[0])} needs more than Node 26 offers: ${code.slice(0, 200)}`);
  return hasMap ? { code: `${code}//# sourceMappingURL=${posix.basename(partOf(paths[0]))}.js.map\n`, map } : { code };
}

async function writeBundle() {
  const entries = [...programs, cli, ...preloaded];
  const modules = await findModules(entries);
  const byPart = new Map();
  for (const path of Object.keys(modules)) byPart.set(partOf(path), [...(byPart.get(partOf(path)) ?? []), path]);
  const groups = [...byPart.values()];
  const paths = groups.flat();
  const numbers = new Map(paths.map((path, number) => [path, number]));
  const built = await Promise.all(groups.map((group) => buildPart(group, modules, numbers)));
  mkdirSync(output);
  const sourceFile = writeByHash(built.map(({ code }) => code).join(''), 'js');

  const parts = [];
  let start = 0;
  for (const [index, { code, map }] of built.entries()) {
    const length = Buffer.byteLength(code);
    const [path] = groups[index];
    const part = { name: partOf(path), first: numbers.get(path), count: groups[index].length, source: [start, length] };
    parts.push(part);
    start += length;
    if (map === undefined) continue;
    const mapFile = `${scriptName(sourceFile, part)}.map`;
    mkdirSync(dirname(mapFile), { recursive: true });
    writeFileSync(mapFile, map);
  }
  writeContents({
    sourceFile,
    entries: Object.fromEntries(entries.map((path) => [path, numbers.get(`dist/${path}`)])),
    parts,
  });
  // For the licence notices.
  writeFileSync(join(dist, 'bundle.inputs'), paths.join('\n'));
}

/** @returns the name of the file */
function writeByHash(content, extension) {
  const name = `${createHash('sha256').update(content).digest('hex').slice(0, 12)}.${extension}`;
  writeFileSync(join(output, name), content);
  return name;
}

function writeContents(contents) {
  writeFileSync(join(output, 'contents.json'), JSON.stringify(contents));
}

/**
 * Threads do not use the bundle, and neither do the redirected programs that load it.
 * @returns their files with all that they import, and the packages that must be in `node_modules`
 */
function findUnbundledCode() {
  const compiled = [...files(join(dist, 'apps'), join(dist, 'libs'))].map(inProject);
  const threads = compiled.filter((path) => path.endsWith('-thread.js')).map((path) => posix.relative('dist', path));
  const modules = findOwnModules([...threads, ...programs, compiler]);
  const imported = Object.values(modules)
    .flatMap(({ imports }) => imports)
    .filter(({ path, original }) => path === undefined && !isBuiltin(original))
    .map(({ original }) => /^(@[^/]+\/)?[^/]+/.exec(original)[0]);
  return { files: Object.keys(modules).sort(), packages: [...new Set([...unbundled, ...imported])].sort() };
}

/** Docker needs seconds to copy these files. */
function removeBundledFiles(kept) {
  const bundled = readInputs('bundle').filter((path) => path.startsWith('dist/') && !kept.includes(path));
  for (const path of bundled) rmSync(join(root, path));
}

function redirectPrograms() {
  for (const path of programs) {
    const depth = '../'.repeat(path.split('/').length - 1);
    // A cluster may be starting from these files.
    const draft = join(dist, `${path}.draft`);
    writeFileSync(draft, `module.exports = require('${depth}libs/process/bundle').loadEntry('${path}');\n`);
    renameSync(draft, join(dist, path));
    rmSync(join(dist, `${path}.map`), { force: true });
  }
}

function writeCache() {
  const { status, stderr } = spawnSync(process.execPath, [join(dist, compiler)], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`cannot compile the bundle:\n${stderr}`);
  process.stderr.write(stderr);
}

// The programs in `dist` then load the bundle. Bundled once more, they would load themselves.
if (existsSync(output)) throw new Error('dist is bundled already: run `npm run build`');
await writeBundle();
if (!isQuickBuild) writeCache();
redirectPrograms();
const unbundledCode = findUnbundledCode();
// For the archive for servers, which has no other code besides the bundle.
writeFileSync(join(dist, 'unbundled.json'), JSON.stringify(unbundledCode));
if (isQuickBuild) removeBundledFiles(unbundledCode.files);
