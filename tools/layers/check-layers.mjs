// Checks the folders in the arguments by the rules of .dependency-cruiser.cjs, for cycles between files and between sibling folders, and for
// the sizes of the command line and of the server's index.
// dependency-cruiser's own `circular` searches anew from each import, which takes longer than all the rest. Its `scope: 'folder'` counts
// tests, and misses cycles that lead through subfolders.
import { readFileSync } from 'node:fs';
import { cruise, format } from 'dependency-cruiser';
import readOptions from 'dependency-cruiser/config-utl/extract-depcruise-options';
import readTsConfig from 'dependency-cruiser/config-utl/extract-ts-config';

/** The command line parses, asks and prints. What decides or acts belongs to a library, or to the app that owns it. */
const MAX_CLI_LINES = 6000;
/** The server offers whole operations, and not their steps. */
const MAX_SERVER_EXPORTS = 30;

const isSource = (file) => /^(apps|libs)\//.test(file) && !/\.(spec|contract|fixture)\.tsx?$/.test(file);

/** For each file, the files that it imports, with the name by which it does. */
function fileImports(modules) {
  const describe = (source, { resolved, module }) => [resolved, `${source} imports '${module}'`];
  return new Map(
    modules.map(({ source, dependencies }) => [source, new Map(dependencies.map((one) => describe(source, one)))]),
  );
}

/** For each folder, the siblings that it imports, with one of these imports. A folder includes its subfolders. */
function siblingImports(modules) {
  const graph = new Map();
  for (const { source, dependencies } of modules) {
    for (const { resolved } of dependencies) {
      if (!isSource(source) || !isSource(resolved)) continue;
      const paths = [source, resolved].map((file) => file.split('/').slice(0, -1));
      const depth = paths[0].findIndex((name, index) => name !== paths[1][index]);
      if (depth < 0 || depth === paths[1].length) continue;
      const [from, to] = paths.map((path) => path.slice(0, depth + 1).join('/'));
      graph.set(from, (graph.get(from) ?? new Map()).set(to, `${source} → ${resolved}`));
    }
  }
  return graph;
}

const options = await readOptions('./.dependency-cruiser.cjs');
const tsConfig = readTsConfig('tsconfig.json');
const { output: result } = await cruise(process.argv.slice(2), options, options.enhancedResolveOptions, { tsConfig });
const { output, exitCode } = await format(result, { outputType: 'err' });
console.log(output);
if (exitCode !== 0) process.exitCode = 1;

/** @param graph for each file or folder, those that it imports, each with a line that says how */
function reportCycles(rule, graph) {
  const visited = new Set();
  function visit(node, path) {
    if (path.includes(node)) {
      const cycle = path.slice(path.indexOf(node));
      console.log(`error ${rule}: ${[...cycle, node].join(' → ')}`);
      for (const [index, from] of cycle.entries()) console.log(`  ${graph.get(from).get(cycle[index + 1] ?? node)}`);
      process.exitCode = 1;
    }
    if (visited.has(node)) return;
    visited.add(node);
    for (const next of graph.get(node)?.keys() ?? []) visit(next, [...path, node]);
  }
  for (const node of graph.keys()) visit(node, []);
}

reportCycles('no-circular', fileImports(result.modules));
reportCycles('no-folder-cycle', siblingImports(result.modules));

function checkLimit(rule, count, limit) {
  if (count <= limit) return;
  console.log(`error ${rule}: ${count}, and the limit is ${limit}`);
  process.exitCode = 1;
}

const sources = result.modules.map(({ source }) => source).filter(isSource);
const textOf = (pattern) => sources.flatMap((file) => (pattern.test(file) ? readFileSync(file, 'utf8') : [])).join('');
checkLimit('lines-of-apps/nestor', textOf(/^apps\/nestor\//).split('\n').length - 1, MAX_CLI_LINES);
const serverIndex = textOf(/^apps\/server\/index\.ts$/);
const names = [...serverIndex.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, list]) =>
  list.match(/[^,\s][^,]*/g),
);
checkLimit('exports-of-apps/server', /^export \*/m.test(serverIndex) ? Infinity : names.length, MAX_SERVER_EXPORTS);
