// The commands that connect this process's streams to containers: `exec`, `logs` and `cp`.
import { type ServerAccess } from '#client';
import { execInPod } from '#client/streams';
import * as engine from '#compose/engine';
import { errorMessage, type Status, UserError } from '#machinery';
import { ChildExit } from '#terminal';
import { withRunningProject } from './cluster';
import { type ClusterOptions } from './options';

export interface TerminalOptions {
  /** False with `-T`. */
  readonly TTY: boolean;
  /** False with `--no-tty`. */
  readonly tty?: boolean;
}

/** Runs a command in a replica of a service, and ends with its exit code. */
export function exec(
  service: string,
  words: readonly string[],
  options: ClusterOptions & TerminalOptions & engine.ProcessOptions & { index: number },
): Promise<void> {
  return withRunningProject(options, async (session) => {
    const [pod] = await engine.requireRunningPods(session, service, options.index);
    const command = engine.commandOf(withoutSeparator(words), options, process.env);
    exitWith(
      engine.exitCodeOf(
        await runAttached(session.cluster.access, pod, command, { hasTerminal: usesTerminal(options) }),
      ),
    );
  });
}

export function logs(named: readonly string[], options: ClusterOptions & engine.LogsOptions): Promise<void> {
  return withRunningProject(options, (session) => engine.copyLogs(session, named, options));
}

export function cp(source: string, destination: string, options: ClusterOptions & engine.CopyOptions): Promise<void> {
  const copy = engine.parseCopy(source, destination);
  const stdin = source === '-' ? process.stdin : undefined;
  return withRunningProject(options, (session) => engine.copyFiles(session, copy, { ...options, stdin }));
}

export function exitWith(exitCode: number): void {
  if (exitCode !== 0) throw new ChildExit(exitCode);
}

export function withoutSeparator(words: readonly string[]): readonly string[] {
  return words[0] === '--' ? words.slice(1) : words;
}

export function usesTerminal({ TTY, tty }: TerminalOptions): boolean {
  return Boolean(TTY && tty !== false && process.stdin.isTTY && process.stdout.isTTY);
}

/** Runs the command with this process's streams. Without a command, attaches them to the container. */
export async function runAttached(
  access: ServerAccess,
  pod: engine.LivePod,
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
  for (const stream of [stdin, stdout]) stream.on('error', () => brokenPipe.abort());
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
    // The reader or the terminal has gone. A shell reports that as 128 + SIGPIPE.
    if (brokenPipe.signal.aborted) throw new ChildExit(141);
    throw new UserError(`cannot run the command: ${errorMessage(error)}`);
  } finally {
    if (hasTerminal) stdin.setRawMode(false);
    stdin.destroy();
  }
}
