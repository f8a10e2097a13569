import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type GitState } from '#compose/releases';

const LIMIT_MS = 10_000;
const MAX_SUBJECT_LENGTH = 200;

/** Undefined if git is missing, or the directory is in no repository with a commit. A project needs neither. */
export async function readGitState(directory: string): Promise<GitState | undefined> {
  const git = async (...words: string[]): Promise<string> =>
    (await promisify(execFile)('git', ['--no-optional-locks', ...words], { cwd: directory, timeout: LIMIT_MS })).stdout;
  const [log, status] = await Promise.allSettled([
    git('log', '--max-count=1', '--no-show-signature', '--format=%H %s'),
    git('status', '--porcelain'),
  ]);
  if (log.status === 'rejected') return undefined;
  const [, commit = '', subject = ''] = /^(\w+) ?(.*)/.exec(log.value) ?? [];
  // A list of changes that is too long or too slow to read does not show a clean tree.
  const isDirty = status.status === 'rejected' || status.value !== '';
  return { commit, subject: [...subject].slice(0, MAX_SUBJECT_LENGTH).join(''), isDirty };
}
