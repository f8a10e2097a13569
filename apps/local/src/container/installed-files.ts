import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, posix } from 'node:path';
import { packageRoot } from '#cluster';
import { type ImageFile } from '#images';
import { UserError } from '#machinery';

/** Where the image has Nestor. */
export const imageRoot = '/opt/nestor';

/** Types, sources, tests and documentation. Licenses stay. */
const unused = /^(?!licen[cs]e).*\.(map|[cm]?ts|md|markdown)$|^(node_modules|tests?|\..*)$/i;

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Differs for each build of Nestor. Waits for the bundle, if the first `npm run up` is still writing it. */
export function installedVersion(): string {
  if (existsSync(join(packageRoot, 'dist/bundle.pending'))) {
    const prepare = [join(packageRoot, 'scripts/prepare.mjs'), '--light'];
    const { status } = spawnSync(process.execPath, prepare, { stdio: ['ignore', 2, 2] });
    if (status !== 0) throw new UserError(`cannot build Nestor's bundle: run \`npm run build\` in ${packageRoot}`);
  }
  return createHash('sha1')
    .update(readFileSync(join(packageRoot, 'dist/bundle/contents.json')))
    .digest('hex');
}

/** This installation with its dependencies, as files of an image. Works with any package manager's layout of `node_modules`. */
export function installedFiles(root = packageRoot): ImageFile[] {
  const files = ['package.json', 'bin', 'dist'].flatMap((name) => filesOf(join(root, name), `${imageRoot}/${name}`));
  /** Sources by their paths in the image. Grows during the loop. */
  const placed = new Map([[imageRoot, root]]);
  for (const [target, source] of placed) {
    const { dependencies = {} } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')) as Manifest;
    for (const name of Object.keys(dependencies)) {
      const found = findPackage(name, source);
      const visible = searchedFrom(target, name).find((path) => placed.has(path));
      if (visible !== undefined && placed.get(visible) === found) continue;
      const place = `${visible === undefined ? imageRoot : target}/node_modules/${name}`;
      placed.set(place, found);
      files.push(...filesOf(found, place));
    }
  }
  return files;
}

function findPackage(name: string, from: string): string {
  // With a name that no built-in module has.
  const folders = createRequire(join(from, 'package.json')).resolve.paths(`${name}/package.json`) ?? [];
  const folder = folders.find((candidate) => existsSync(join(candidate, name, 'package.json')));
  if (folder === undefined) throw new Error(`the package ${name}, which ${from} needs, is not installed`);
  return realpathSync(join(folder, name));
}

/** Where Node looks for a package in the image, the nearest first. */
function searchedFrom(directory: string, name: string): string[] {
  return directory === '/'
    ? []
    : [`${directory}/node_modules/${name}`, ...searchedFrom(posix.dirname(directory), name)];
}

function filesOf(source: string, path: string): ImageFile[] {
  const stats = statSync(source);
  if (!stats.isDirectory()) return [{ path, source, size: stats.size, mode: 0o755 }];
  return readdirSync(source).flatMap((name) =>
    unused.test(name) ? [] : filesOf(join(source, name), `${path}/${name}`),
  );
}
