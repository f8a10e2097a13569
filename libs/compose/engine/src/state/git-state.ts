import { execFile } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import { type GitState } from '#compose/releases';
import { formatTime } from '#machinery';

const LIMIT_MS = 10_000;
const MAX_SUBJECT_LENGTH = 200;
const MAX_ANCESTORS = 2000;
const MAX_REWRITTEN = 200;
export const SHORT_COMMIT_LENGTH = 12;

/** The commits whose changes a checkout has, or has replaced on purpose. */
export interface GitHistory {
  readonly repository: string;
  /** Shortened to `SHORT_COMMIT_LENGTH`. */
  readonly commits: readonly string[];
  /** Set if older commits are missing, as in a shallow clone: the time of the oldest listed ancestor. */
  readonly endsAt?: string;
  /** The commit that the files are, if they have no uncommitted changes. */
  readonly exactCommit?: string;
}

interface Checkout {
  readonly git: GitState;
  readonly history: GitHistory;
}

/** Undefined if git is missing, or the directory is in no repository with a commit. A project needs neither. */
export async function readCheckout(directory: string): Promise<Checkout | undefined> {
  const [log, status, shallow, reflog, place] = await Promise.allSettled([
    listCommits(directory, `--max-count=${MAX_ANCESTORS}`, 'HEAD'),
    git(directory, 'status', '--porcelain'),
    git(directory, 'rev-parse', '--is-shallow-repository'),
    listBranchPositions(directory),
    locateInRepository(directory),
  ]);
  const ancestors = log.status === 'fulfilled' ? log.value : [];
  const [head] = ancestors;
  if (head === undefined || place.status === 'rejected') return undefined;
  const { commit, committedAt, subject } = head;
  // A list of changes that is too long or too slow to read does not show a clean tree.
  const isDirty = status.status === 'rejected' || status.value !== '';
  const isComplete = ancestors.length < MAX_ANCESTORS && shallow.status === 'fulfilled' && shallow.value === 'false\n';
  // A detached HEAD has no branch, and so no earlier positions.
  const rewritten = reflog.status === 'fulfilled' ? reflog.value.filter((one) => one.committedAt < committedAt) : [];
  const commits = new Set([...ancestors, ...rewritten].map((one) => one.commit.slice(0, SHORT_COMMIT_LENGTH)));
  return {
    git: {
      commit,
      subject: [...subject].slice(0, MAX_SUBJECT_LENGTH).join(''),
      isDirty,
      committedAt,
      repository: place.value.repository,
    },
    history: {
      repository: place.value.repository,
      commits: [...commits],
      exactCommit: isDirty ? undefined : commit,
      endsAt: isComplete ? undefined : ancestors.at(-1)?.committedAt,
    },
  };
}

/** The commits at which the present branch has been. Those that are no ancestors were replaced by an amend or a rebase. */
async function listBranchPositions(directory: string): ReturnType<typeof listCommits> {
  const branch = (await git(directory, 'symbolic-ref', 'HEAD')).trim();
  return listCommits(directory, '--walk-reflogs', `--max-count=${MAX_REWRITTEN}`, branch);
}

async function listCommits(
  directory: string,
  ...selection: string[]
): Promise<Required<Pick<GitState, 'commit' | 'committedAt' | 'subject'>>[]> {
  const log = await git(directory, 'log', '--no-show-signature', '--format=%H %ct %s', ...selection, '--');
  return [...log.matchAll(/^(\w+) (\d+) (.*)/gm)].map(([, commit = '', seconds, subject = '']) => ({
    commit,
    committedAt: formatTime(Number(seconds) * 1000),
    subject,
  }));
}

/**
 * A name that the file has in every clone of its repository, such as `shop:deploy/compose.yaml`. With it, one person's `up` removes a
 * service that a colleague or CI has deployed from another directory. Outside a repository, or without git, the name is the path.
 */
export async function nameInRepository(file: string): Promise<string> {
  if (file === '-') return file;
  const [place] = await Promise.allSettled([locateInRepository(dirname(file))]);
  return place.status === 'rejected' ? file : `${place.value.repository}:${place.value.prefix}${basename(file)}`;
}

/** Rejects outside a repository. */
async function locateInRepository(directory: string): Promise<{ repository: string; prefix: string }> {
  const [place, remote] = await Promise.allSettled([
    git(directory, 'rev-parse', '--show-toplevel', '--show-prefix'),
    git(directory, 'config', '--get', 'remote.origin.url'),
  ]);
  if (place.status === 'rejected') throw place.reason;
  const [root = '', prefix = ''] = place.value.split('\n');
  // Only the last part of the URL is the same over SSH and HTTPS, with a token, and in a fork.
  const location = remote.status === 'fulfilled' ? remote.value.trim() : root;
  return { repository: location.replace(/[/\\]?(\.git)?[/\\]?$/, '').replace(/^.*[/\\:]/, ''), prefix };
}

async function git(cwd: string, ...words: string[]): Promise<string> {
  const options = { cwd, timeout: LIMIT_MS, maxBuffer: 16 << 20 };
  return (await promisify(execFile)('git', ['--no-optional-locks', ...words], options)).stdout;
}
