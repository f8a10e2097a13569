import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { refKey, refOf } from '#diagnosis';
import { errorMessage, readAtMost, UserError } from '#machinery';
import { chartFile, type ChartOptions, renderChart } from './charts';
import { inputsOf, kustomizationFile, renderKustomization } from './kustomizations';
import { largestInput, type ManifestSet, parseManifests } from './manifests';

const extensions = /\.(ya?ml|json)$/;
/** Files that are often beside manifests, and are none. */
const otherFiles = /(^|\/)((kustomization|(docker-)?compose)\.ya?ml|package(-lock)?\.json|tsconfig\.json)$/;

export interface ReadOptions extends ChartOptions {
  readonly recursive?: boolean;
  /** False reads the files of charts and kustomizations as plain manifests. */
  readonly render?: boolean;
}

/**
 * Reads files, directories and standard input (`-`) as `kubectl apply -f` does, and renders charts and kustomizations.
 * @throws UserError
 */
export async function readManifestSet(paths: readonly string[], options: ReadOptions): Promise<ManifestSet> {
  const sets = await readEach(paths, options).catch((error: unknown) => {
    throw error instanceof UserError
      ? error
      : new UserError(`cannot read the manifests: ${errorMessage(error)}`, { cause: error });
  });
  const set = { manifests: sets.flatMap((one) => one.manifests), unparsed: sets.flatMap((one) => one.unparsed) };
  if (set.manifests.length + set.unparsed.length > 0) return set;
  throw new UserError(
    `no manifests in ${paths.join(', ')}${options.recursive ? '' : '; -R also reads subdirectories'}`,
  );
}

async function readEach(paths: readonly string[], options: ReadOptions): Promise<ManifestSet[]> {
  const all = new Set((await Promise.all(paths.map((path) => filesAt(path, options)))).flat());
  const kustomizations = [...all].filter((file) => options.render !== false && kustomizationFile.test(file));
  // A base is checked as part of its overlay.
  const included = new Set(kustomizations.flatMap((file) => inputsOf(file)).map((file) => resolve(file)));
  const files = [...all].filter((file) => !included.has(resolve(file)));
  const charts = files.filter((file) => options.render !== false && chartFile.test(file));
  if (options.apiVersions !== undefined && charts.length === 0) throw new UserError('--api-versions needs a chart');
  if ((options.values ?? options.set ?? options.release) !== undefined && charts.length !== 1)
    throw new UserError(`--values, --set and --release need one chart, and the paths have ${charts.length}`);
  const rendered = new Map<string, ManifestSet>();
  const plain: ManifestSet[] = [];
  for (const file of files) {
    if (charts.includes(file)) rendered.set(file, await renderChart(file, options));
    else if (kustomizations.includes(file)) rendered.set(file, await renderKustomization(file));
    else plain.push(parseManifests(file === '-' ? '<stdin>' : file, await textOf(file)));
  }
  refuseAlternatives(rendered);
  return [...plain, ...rendered.values()];
}

/** A chart or a kustomization is represented by its main file. */
async function filesAt(path: string, { recursive, render = true }: ReadOptions): Promise<string[]> {
  if (path === '-' || !(await stat(path)).isDirectory()) return [path];
  const names = (await readdir(path, { recursive })).filter((name) => !name.split(sep).includes('node_modules')).sort();
  const charts = names.filter((name) => render && basename(name) === 'Chart.yaml');
  const mains = [...charts, ...names.filter((name) => render && kustomizationFile.test(name))];
  const isBelow = (name: string, main: string): boolean =>
    name !== main && (dirname(main) === '.' || name.startsWith(dirname(main) + sep));
  const isRead = (name: string): boolean =>
    mains.includes(name)
      ? !charts.some((chart) => isBelow(name, chart))
      : extensions.test(name) && !otherFiles.test(name) && !mains.some((main) => isBelow(name, main));
  return names.filter(isRead).map((name) => join(path, name));
}

/** The overlays for staging and production are not meant for one cluster, and each would hide what the other lacks. */
function refuseAlternatives(rendered: ReadonlyMap<string, ManifestSet>): void {
  const origins = new Map<string, string>();
  for (const [file, { manifests }] of rendered) {
    for (const ref of manifests.map(({ object }) => refOf(object)).filter(({ kind }) => kind !== 'Namespace')) {
      const other = origins.get(refKey(ref)) ?? file;
      if (other !== file)
        throw new UserError(`${other} and ${file} both define the ${ref.kind} ${ref.name}; check one at a time`);
      origins.set(refKey(ref), file);
    }
  }
}

async function textOf(file: string): Promise<string> {
  if (file !== '-') return readFile(file, 'utf8');
  return (await readAtMost(process.stdin, largestInput, () => new Error('the input has more than 64 MiB'))).toString();
}
