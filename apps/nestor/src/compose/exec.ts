import { type Pod } from '#api';
import { type ServerAccess } from '#client';
import { execInPod } from '#client/streams';
import { type DeepReadonly, errorMessage, type Status, systemClock, UserError } from '#machinery';
import { execUserPrefix } from '#pods';
import { ChildExit } from '#terminal';
import { type ClusterOptions, withRunningProject } from './cluster';
import { type LivePod, podStateOf } from './pod-state';
import { type ProjectObjects } from './project-objects';
import { checkServiceNames, replicaPods } from './replicas';

export interface ExecOptions extends ClusterOptions {
  /** False with `-T`. */
  readonly TTY: boolean;
  /** False with `--no-tty`. */
  readonly tty?: boolean;
  readonly env?: readonly string[];
  readonly workdir?: string;
  readonly user?: string;
  readonly index: number;
}

/** Runs a command in a replica of a service, and ends with its exit code. */
export function exec(service: string, given: readonly string[], options: ExecOptions): Promise<void> {
  return withRunningProject(options, async (objects, { access }) => {
    const [pod] = await requireRunningPods(objects, service, options);
    const exitCode = exitCodeOf(
      await runAttached(access, pod, commandOf(given, options), { hasTerminal: usesTerminal(options) }),
    );
    if (exitCode !== 0) throw new ChildExit(exitCode);
  });
}

export async function listRunningPods(objects: ProjectObjects, service: string): Promise<LivePod[]> {
  const pods = (await replicaPods(objects, [service])).map(({ pod }) => pod);
  return pods.filter((pod) => podStateOf(pod, systemClock.now()).state === 'running');
}

/** The running replica with this index, or all. @throws UserError if there is none */
export async function requireRunningPods(
  objects: ProjectObjects,
  service: string,
  options: ClusterOptions & { readonly index?: number },
): Promise<[LivePod, ...LivePod[]]> {
  const { index } = options;
  const running = await listRunningPods(objects, service);
  const [first, ...others] = index === undefined ? running : running.slice(index - 1, index);
  if (first !== undefined) return [first, ...others];
  await checkServiceNames(objects, [service], options);
  const problem = running.length === 0 ? 'is not running' : `has no replica ${index}`;
  throw new UserError(`the service ${service} ${problem}; see nestor compose ps --all`);
}

export function usesTerminal({ TTY, tty }: Pick<ExecOptions, 'TTY' | 'tty'>): boolean {
  return Boolean(TTY && tty !== false && process.stdin.isTTY && process.stdout.isTTY);
}

/** The API takes neither variables nor a directory, so the image's `env` and `sh` set them. */
export function commandOf(given: readonly string[], { env = [], workdir, user }: Partial<ExecOptions>): string[] {
  const variables = env.map((entry) => (entry.includes('=') ? entry : `${entry}=${process.env[entry] ?? ''}`));
  return [
    ...(user ? [`${execUserPrefix}${user}`] : []),
    ...(workdir === undefined ? [] : ['sh', '-c', 'cd "$0" && exec "$@"', workdir]),
    ...(variables.length === 0 ? [] : ['env', ...variables]),
    ...(given[0] === '--' ? given.slice(1) : given),
  ];
}

/** Runs the command with this process's streams. Without a command, attaches them to the container. */
export async function runAttached(
  access: ServerAccess,
  pod: DeepReadonly<Pod>,
  command: readonly string[] | undefined,
  { hasTerminal, signal }: { hasTerminal: boolean; signal?: AbortSignal },
): Promise<Status | undefined> {
  const { stdin, stdout, stderr } = process;
  const onTerminal = (resize: (columns: number, rows: number) => void): void => {
    stdin.setRawMode(true);
    stdout.on('resize', () => resize(stdout.columns, stdout.rows));
    resize(stdout.columns, stdout.rows);
  };
  const brokenPipe = new AbortController();
  stdout.on('error', () => brokenPipe.abort());
  const container = pod.spec?.containers[0]?.name ?? '';
  const streams = { stdin, stdout, stderr, ...(hasTerminal && { onTerminal }) };
  try {
    return await execInPod(access, pod, {
      container,
      command,
      ...streams,
      signal: AbortSignal.any([brokenPipe.signal, ...(signal ? [signal] : [])]),
    });
  } catch (error) {
    // The reader has gone. A shell reports that as 128 + SIGPIPE.
    if (brokenPipe.signal.aborted) throw new ChildExit(141);
    throw new UserError(`cannot run the command: ${errorMessage(error)}`);
  } finally {
    if (hasTerminal) stdin.setRawMode(false);
    stdin.destroy();
  }
}

export function exitCodeOf(result: Status | undefined): number {
  if (result === undefined) throw new UserError('the connection closed before the command had ended');
  const { status, message, details } = result;
  if (status === 'Success') return 0;
  const code = details?.causes?.find(({ reason }) => String(reason) === 'ExitCode')?.message;
  if (code === undefined) throw new UserError(`cannot run the command: ${message}`);
  return Number(code);
}
