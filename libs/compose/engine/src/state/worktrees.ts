// Finds a project in the other worktrees of its git repository. It reads git's own files (gitrepository-layout(5)), because starting git
// would slow down every `up`.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { readOptionalSync } from '#host';
import { type WorktreePlace } from './copy-host';

export interface OtherWorktree {
  /** Whether it is the clone itself, and not one of `git worktree add`. */
  readonly isMain: boolean;
  /** The path that a file of this worktree has in the other one. */
  translate(path: string): string;
}

export interface Worktrees {
  /** The top of the worktree that has the directory. */
  readonly root: string;
  /** Those that still exist, the main one first. */
  readonly others: readonly OtherWorktree[];
}

/** Undefined outside a repository. */
export function findWorktrees(directory: string): Worktrees | undefined {
  const root = findRoot(directory);
  if (root === undefined) return undefined;
  const common = findCommonDirectory(root);
  const main = basename(common) === '.git' ? dirname(common) : undefined;
  const others = [...(main === undefined ? [] : [main]), ...listLinkedRoots(common)]
    .filter((other) => existsSync(other) && realpathSync(other) !== realpathSync(root))
    .map((other) => ({
      isMain: other === main,
      translate: (path: string) => join(realpathSync(other), relative(root, path)),
    }));
  return { root, others };
}

/** Undefined for the main worktree, and outside a repository. */
export function locateInWorktree(directory: string): WorktreePlace | undefined {
  const root = findRoot(directory);
  if (root === undefined || statSync(join(root, '.git')).isDirectory()) return undefined;
  return { gitDirectory: readGitDirectory(root), path: relative(root, directory) };
}

/** Where the directory is now, also after `git worktree move`. Undefined if it is gone. */
export function resolvePlace({ gitDirectory, path }: WorktreePlace): string | undefined {
  const root = readLinkedRoot(gitDirectory);
  return root !== undefined && existsSync(join(root, path)) ? realpathSync(join(root, path)) : undefined;
}

/** The top of the worktree that has the directory. Undefined outside a repository. */
export function findRoot(directory: string): string | undefined {
  if (existsSync(join(directory, '.git'))) return directory;
  return dirname(directory) === directory ? undefined : findRoot(dirname(directory));
}

/** The git directory that all worktrees share. */
function findCommonDirectory(root: string): string {
  const entry = join(root, '.git');
  if (statSync(entry).isDirectory()) return entry;
  const own = readGitDirectory(root);
  return resolve(own, readLine(join(own, 'commondir')));
}

function listLinkedRoots(common: string): string[] {
  const folder = join(common, 'worktrees');
  const entries = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
  return entries.filter((entry) => entry.isDirectory()).flatMap(({ name }) => readLinkedRoot(join(folder, name)) ?? []);
}

function readGitDirectory(linkedRoot: string): string {
  return resolve(linkedRoot, readLine(join(linkedRoot, '.git')).replace(/^gitdir: /, ''));
}

function readLinkedRoot(gitDirectory: string): string | undefined {
  const gitFile = readLine(join(gitDirectory, 'gitdir'));
  return gitFile === '' ? undefined : dirname(resolve(gitDirectory, gitFile));
}

function readLine(file: string): string {
  return readOptionalSync(file)?.trim() ?? '';
}
