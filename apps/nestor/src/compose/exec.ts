import { type Pod } from '#api';
import { type ServerAccess } from '#client';
import { execInPod } from '#client/streams';
import { type DeepReadonly, errorMessage, type Status, systemClock } from '#machinery';
import { ChildExit, UserError } from '#terminal';
import { type ClusterOptions, withRunningProject } from './cluster';
import { podStateOf } from './pod-state';
import { checkServiceNames, replicaPods } from './replicas';

export interface ExecOptions extends ClusterOptions {
  /** False with `-T`. */
  readonly TTY: boolean;
  readonly env?: readonly string[];
  readonly workdir?: string;
  readonly index: number;
}

/** Runs a command in a replica of a service, and ends with its exit code. */
export function exec(service: string, given: readonly string[], options: ExecOptions): Promise<void> {
  return withRunningProject(options, async (objects, { access }) => {
    await checkServiceNames(objects, [service], options);
    const replicas = await replicaPods(objects, [service]);
    const running = replicas.filter(({ pod }) => podStateOf(pod, systemClock.now()).state === 'running');
    const pod = running[options.index - 1]?.pod;
    if (pod === undefined) {
      const problem = running.length === 0 ? 'is not running' : `has no replica ${options.index}`;
      throw new UserError(`the service ${service} ${problem}; see nestor compose ps --all`);
    }
    const exitCode = exitCodeOf(await runAttached(access, pod, commandOf(given, options), options.TTY));
    if (exitCode !== 0) throw new ChildExit(exitCode);
  });
}

/** The API takes neither variables nor a directory, so the image's `env` and `sh` set them. */
function commandOf(given: readonly string[], { env = [], workdir }: ExecOptions): string[] {
  const variables = env.map((entry) => (entry.includes('=') ? entry : `${entry}=${process.env[entry] ?? ''}`));
  return [
    ...(workdir === undefined ? [] : ['sh', '-c', 'cd "$0" && exec "$@"', workdir]),
    ...(variables.length === 0 ? [] : ['env', ...variables]),
    ...(given[0] === '--' ? given.slice(1) : given),
  ];
}

/** Runs the command with this process's streams. */
async function runAttached(
  access: ServerAccess,
  pod: DeepReadonly<Pod>,
  command: readonly string[],
  wantsTerminal: boolean,
): Promise<Status | undefined> {
  const { stdin, stdout, stderr } = process;
  const hasTerminal = wantsTerminal && stdin.isTTY && stdout.isTTY;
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
    return await execInPod(access, pod, { container, command, ...streams, signal: brokenPipe.signal });
  } catch (error) {
    // The reader has gone. A shell reports that as 128 + SIGPIPE.
    if (brokenPipe.signal.aborted) throw new ChildExit(141);
    throw new UserError(`cannot run the command: ${errorMessage(error)}`);
  } finally {
    if (hasTerminal) stdin.setRawMode(false);
    stdin.destroy();
  }
}

function exitCodeOf(result: Status | undefined): number {
  if (result === undefined) throw new UserError('the connection closed before the command had ended');
  const { status, message, details } = result;
  if (status === 'Success') return 0;
  const code = details?.causes?.find(({ reason }) => String(reason) === 'ExitCode')?.message;
  if (code === undefined) throw new UserError(`cannot run the command: ${message}`);
  return Number(code);
}
