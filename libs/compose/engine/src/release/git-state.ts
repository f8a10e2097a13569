import { execFile } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import { type GitState } from '#compose/releases';

const LIMIT_MS = 10_000;
const MAX_SUBJECT_LENGTH = 200;

/** Undefined if git is missing, or the directory is in no repository with a commit. A project needs neither. */
export async function readGitState(directory: string): Promise<GitState | undefined> {
  const [log, status] = await Promise.allSettled([
    git(directory, 'log', '--max-count=1', '--no-show-signature', '--format=%H %s'),
    git(directory, 'status', '--porcelain'),
  ]);
  if (log.status === 'rejected') return undefined;
  const [, commit = '', subject = ''] = /^(\w+) ?(.*)/.exec(log.value) ?? [];
  // A list of changes that is too long or too slow to read does not show a clean tree.
  const isDirty = status.status === 'rejected' || status.value !== '';
  return { commit, subject: [...subject].slice(0, MAX_SUBJECT_LENGTH).join(''), isDirty };
}

/**
 * A name that the file has in every clone of its repository, such as `shop:deploy/compose.yaml`. With it, one person's `up` removes a
 * service that a colleague or CI has deployed from another directory. Outside a repository, or without git, the name is the path.
 */
export async function nameInRepository(file: string): Promise<string> {
  if (file === '-') return file;
  const [place, remote] = await Promise.allSettled([
    git(dirname(file), 'rev-parse', '--show-toplevel', '--show-prefix'),
    git(dirname(file), 'config', '--get', 'remote.origin.url'),
  ]);
  if (place.status === 'rejected') return file;
  const [root = '', prefix = ''] = place.value.split('\n');
  // Only the last part of the URL is the same over SSH and HTTPS, with a token, and in a fork.
  const location = remote.status === 'fulfilled' ? remote.value.trim() : root;
  const repository = location.replace(/[/\\]?(\.git)?[/\\]?$/, '').replace(/^.*[/\\:]/, '');
  return `${repository}:${prefix}${basename(file)}`;
}

async function git(cwd: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)('git', ['--no-optional-locks', ...words], { cwd, timeout: LIMIT_MS })).stdout;
}
