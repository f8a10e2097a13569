import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Readable, type Writable } from 'node:stream';
import { adviseInstall, findProgram, type FolderView, readOptionalSync } from '#host';
import { isObject, scaleTimeout, terminalText, tryParseJson, UserError } from '#machinery';
import { type ResticConnection } from './connection';
import { watchReserve } from './reserve';

export type ResticFailure = 'no-repository' | 'wrong-key' | 'locked' | 'damaged' | 'no-space' | 'stalled' | 'other';

export class ResticError extends UserError {
  constructor(
    readonly failure: ResticFailure,
    message: string,
  ) {
    super(message);
  }
}

/** Whether a failure to read from a repository that responds may be due to its data. A stall says nothing about the data. */
export function mayBeDamage(error: unknown): error is ResticError {
  return error instanceof ResticError && error.failure !== 'no-space' && error.failure !== 'stalled';
}

export interface ResticProcess {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Rejects with a `ResticError`, or the reason of the signal. `errors` is set if a backup could not read some files. */
  readonly ended: Promise<{ readonly errors?: string }>;
  /** Lets restic remove its lock, and end. */
  stop(): void;
}

export interface ResticInvocation extends ResticConnection {
  /** Names the repository in errors. */
  readonly location: string;
  readonly signal: AbortSignal | undefined;
  readonly view?: FolderView;
}

const SOME_FILES_UNREAD = 3;
export const MAX_ERROR_LENGTH = 64 << 10;
/** restic is stuck if it reads and writes less than `LEAST_PROGRESS_BYTES` in this time. */
const STALL_MS = scaleTimeout(600_000);
const LEAST_PROGRESS_BYTES = 256 << 10;
const STOP_MS = 20_000;
/** These add data to a repository. The other commands must work on a disk without its reserve, because they make room. */
const growingCommands: ReadonlySet<string | undefined> = new Set(['backup', 'copy']);
const GO_FRAME = /^\t\S+\.(go|s):\d+$/;

/** Only restic 0.17 and later have an exit code for some of these. */
const failurePatterns: readonly (readonly [ResticFailure, RegExp])[] = [
  ['locked', /repository is already locked/],
  ['wrong-key', /wrong password or no key found/],
  ['damaged', /repository contains errors/],
  ['no-space', /no space left on device|quota exceeded|QuotaExceeded|minimum free (disk|drive) threshold/],
  // SFTP has no code for a full disk.
  ['no-space', /Write: sftp: \W+Failure/],
  ['no-repository', /unable to open config file: .*(no such file|does not exist)/],
];

/** @throws UserError if restic is not installed */
export function startRestic(args: readonly string[], invocation: ResticInvocation): ResticProcess {
  const { options, location, directory, signal, view } = invocation;
  if (findProgram('restic') === undefined)
    throw new UserError(`${location} needs restic, which is not installed; ${adviseInstall(['restic'])}`);
  signal?.throwIfAborted();
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('RESTIC_'));
  const env = { ...Object.fromEntries(inherited), ...invocation.env };
  const [program = '', ...rest] = [...(view?.launcher ?? []), 'restic', '--quiet', ...options, ...args];
  const child = spawn(program, rest, { env, cwd: view?.cwd });
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors = (errors + text).slice(-MAX_ERROR_LENGTH)));
  // EPIPE: restic has ended, and its exit code says why.
  child.stdin.on('error', () => undefined);
  let killTimer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    if (child.kill('SIGINT')) killTimer ??= setTimeout(() => child.kill('SIGKILL'), STOP_MS);
  };
  let hasStalled = false;
  const endWatch = watchProgress(child.pid, () => {
    hasStalled = true;
    stop();
  });
  let shortage: string | undefined;
  const stopForShortage = (reason: string): void => {
    shortage = reason;
    stop();
  };
  const isGrowing = directory !== undefined && growingCommands.has(args[0]);
  const endReserveWatch = isGrowing ? watchReserve(directory, stopForShortage) : undefined;
  signal?.addEventListener('abort', stop);

  async function waitForEnd(): Promise<{ errors?: string }> {
    const [code, killedBy] = (await once(child, 'close').finally(() => {
      endWatch();
      endReserveWatch?.();
      clearTimeout(killTimer);
      signal?.removeEventListener('abort', stop);
    })) as [number | null, string | null];
    signal?.throwIfAborted();
    if (code === 0) return {};
    if (shortage !== undefined) throw shortageError(`restic ${args[0]} was stopped for ${location}`, shortage);
    if (code === SOME_FILES_UNREAD) return { errors };
    const [printed = 'other'] = failurePatterns.find(([, pattern]) => pattern.test(errors)) ?? [];
    // An interrupted restic may count the files that it has not read as errors of the repository.
    const failure = hasStalled && (printed === 'other' || printed === 'damaged') ? 'stalled' : printed;
    const reasons = [...(hasStalled ? [`no progress in ${STALL_MS / 60_000} minutes`] : []), ...summarize(errors)];
    const reason =
      failure === 'wrong-key' ? 'the key is wrong' : reasons.join('; ') || `it ended with ${code ?? killedBy}`;
    throw new ResticError(failure, `restic ${args[0]} failed for ${location}: ${reason}${adviseOn(failure, args[0])}`);
  }

  const ended = waitForEnd();
  // Callers may first read the output, or write the input.
  ended.catch(() => undefined);
  return { stdin: child.stdin, stdout: child.stdout, ended, stop };
}

export function shortageError(outcome: string, shortage: string): ResticError {
  const advice =
    'Free space, or lower backupRetention and the backupKeep settings; the next backup then first deletes old ones';
  return new ResticError('no-space', `${outcome}: ${shortage}. ${advice}`);
}

function adviseOn(failure: ResticFailure, command: string | undefined): string {
  if (failure === 'wrong-key') return '. Use the key file of this repository; restic key add gives it a further key';
  if (failure === 'locked')
    return '. If no other restic uses it, run nestor server backup create --unlock as root on a server, or with --ssh';
  if (failure === 'stalled') return '. Check the connection to the repository and the disks, and try again';
  if (failure === 'no-space' && command === 'backup')
    return '. If the location is full, enlarge it, or lower backupRetention and the backupKeep settings; the next backup then first deletes old ones';
  return '';
}

/** The first line, which usually has the cause, and restic's last words. */
function summarize(errors: string): string[] {
  const texts = errors.split('\n').flatMap((line) => {
    const parsed = tryParseJson(line);
    return isObject(parsed) && typeof parsed['message'] === 'string' ? parsed['message'].split('\n') : line;
  });
  // restic 0.14 appends a stack trace to some errors: pairs of a function's name, and an indented path.
  const lines = texts
    .filter((line, index) => !GO_FRAME.test(line) && !GO_FRAME.test(texts[index + 1] ?? ''))
    .map((line) =>
      terminalText(
        line
          .replace(/, retrying after \S+(?=: )/, '')
          .trim()
          .slice(0, 300),
      ),
    )
    .filter((line) => line !== '');
  return [...new Set([lines[0], lines.findLast((line) => line.startsWith('Fatal:')) ?? lines.at(-1)])].flatMap(
    (line) => line?.replace(/^Fatal: /, '') ?? [],
  );
}

/** Does nothing on systems without `/proc`. @returns a function that ends it */
function watchProgress(pid: number | undefined, onStall: () => void): () => void {
  let previous = 0;
  const timer = setInterval(() => {
    const counters = [...(readOptionalSync(`/proc/${pid}/io`) ?? '').matchAll(/^[rw]char: (\d+)/gm)];
    const total = counters.reduce((sum, [, bytes]) => sum + Number(bytes), 0);
    if (counters.length > 0 && total - previous < LEAST_PROGRESS_BYTES) onStall();
    previous = total;
  }, STALL_MS);
  return () => clearInterval(timer);
}
