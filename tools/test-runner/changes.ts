// Finds the suites that concern changed files, for `--changed`.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix, relative, resolve } from 'node:path';
import { AREAS } from './areas';
import { root } from './job';
import { listFiles } from './suites';
import { UsageError } from './usage-error';

/** A change of these files, or of a folder of the product without an area, concerns every suite. */
const SHARED = [
  ...['apps/', 'libs/', 'bin/', 'package.json', 'package-lock.json', 'jest.config.cjs', '.swcrc', 'tools/jest/'],
  ...['tools/generate-', 'scripts/prepare.mjs', 'scripts/install.mjs', 'scripts/compile.mjs', 'scripts/bundle.mjs'],
];
/** Uses each component, so each change of the product concerns it. */
const MAIN_JOB = 'test/e2e/main-job-auto';
/** The unit suites here compare the manual with the code, so each change concerns them. */
const CONSISTENCY_SUITES = 'tools/configuration/';

/**
 * The given paths, or else the files that differ from where this branch left `main`. Relative to the checkout; folders end with a slash.
 * @throws UsageError
 */
export function findChangedPaths(given: readonly string[]): string[] {
  if (given.length === 0) {
    const differing = askGit('diff', '--name-only', '--no-renames', '--merge-base', findMainBranch());
    return [...differing, ...askGit('ls-files', '--others', '--exclude-standard')];
  }
  return given.map((path) => {
    // npm runs its scripts in the checkout, and has the user's directory in INIT_CWD.
    const absolute = resolve(process.env['INIT_CWD'] ?? '.', path);
    if (!existsSync(absolute)) throw new UsageError(`--changed: ${absolute} does not exist`);
    const inCheckout = relative(root, absolute).replaceAll('\\', '/');
    if (inCheckout.startsWith('..')) throw new UsageError(`--changed: ${absolute} is outside of the checkout`);
    return inCheckout !== '' && statSync(absolute).isDirectory() ? `${inCheckout}/` : inCheckout;
  });
}

/** A checkout in CI often has no local branch of that name. */
function findMainBranch(): string {
  const { status } = spawnSync('git', ['rev-parse', '--verify', '--quiet', 'main'], { cwd: root });
  return status === 0 ? 'main' : 'origin/main';
}

function askGit(command: string, ...args: readonly string[]): string[] {
  const { status, stdout, stderr, error } = spawnSync('git', [command, '-z', ...args], { cwd: root, encoding: 'utf8' });
  if (status !== 0)
    throw new UsageError(`git cannot tell what has changed, so name the folders: ${error?.message ?? stderr.trim()}`);
  return stdout.split('\0').filter((path) => path !== '');
}

/** Returns whether a suite concerns any of the changed paths. */
export function selectConcerned(changed: readonly string[]): (suite: string) => boolean {
  const prefixes = changed.flatMap(findConcernedPrefixes);
  const changedTests = changed.filter((path) => path.startsWith('test/'));
  const importers = changedTests.length === 0 ? new Set<string>() : findImporters(changedTests);
  return (suite) => importers.has(suite) || prefixes.some((prefix) => suite.startsWith(prefix));
}

/** The beginnings of the paths of the suites that concern one changed path. */
function findConcernedPrefixes(path: string): string[] {
  if (/\.(spec|long)\.tsx?$/.test(path)) return [path];
  if (path.endsWith('.md') && !/^(docs\/|README)/.test(path)) return [CONSISTENCY_SUITES];
  // `findImporters` follows TypeScript files. Suites read other files, such as manifests, from their own folder.
  if (path.startsWith('test/')) return path.endsWith('.ts') ? [] : [path.slice(0, path.lastIndexOf('/') + 1)];
  const areas = Object.values(AREAS).filter(({ sources }) => sources.some((source) => path.startsWith(source)));
  const isProductWithArea = areas.length > 0 && /^(apps|libs)\//.test(path);
  const isShared = SHARED.some((shared) => path.startsWith(shared) || shared.startsWith(path));
  if (isShared && !isProductWithArea) return [''];
  const endToEnd = areas.flatMap(({ suites }) => suites.map((suite) => `test/${suite}`));
  if (isProductWithArea) endToEnd.push(MAIN_JOB);
  return [CONSISTENCY_SUITES, ...areas.flatMap(({ sources }) => sources), ...endToEnd];
}

/** The files in test/ that import one of the changed files, directly or through other files. */
function findImporters(changed: readonly string[]): Set<string> {
  const sources = [...listFiles('test')].filter((file) => file.endsWith('.ts'));
  const imports = new Map(sources.map((file) => [file, readRelativeImports(file)]));
  const isChanged = (file: string): boolean => changed.some((path) => file.startsWith(path));
  const found = new Set([...imports.keys()].filter(isChanged));
  // The loop also visits the files that it adds.
  for (const file of found) {
    for (const [importer, imported] of imports) if (imported.includes(file)) found.add(importer);
  }
  return found;
}

function readRelativeImports(file: string): string[] {
  const specifiers = readFileSync(join(root, file), 'utf8').matchAll(/ from '(\.[^']+)';$/gm);
  return [...specifiers].map(([, specifier = '']) => `${posix.join(posix.dirname(file), specifier)}.ts`);
}
