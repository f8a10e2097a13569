import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Readable, type Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { UserError } from '#machinery';
import { type DataDirectory } from './data-directory/data-directory';

export interface CommandResult {
  /** The exit code, or the signal. */
  readonly status: number | string;
  readonly errorOutput: string;
}

export interface SubcommandStreams {
  readonly stdin?: Readable;
  /** Ended when the command has written everything. */
  readonly stdout?: Writable;
  /** Closes both streams, so that the command cleans up and ends. */
  readonly signal?: AbortSignal;
}

export interface Invocation {
  readonly command: readonly [string, ...string[]];
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * Runs a subcommand of `nestor`, and adds `--data-dir`. Its process gets no signals from the terminal, and outlives this one: it cleans up
 * when its streams close. Settles only when it has ended.
 * @param wrap returns another command that runs the given one
 * @throws UserError with the command's message if it fails, or the error of a stream
 */
export async function runSubcommand(
  { root }: DataDirectory,
  argv: readonly string[],
  options: SubcommandStreams,
  wrap = (command: Invocation['command']): Promise<Invocation> => Promise.resolve({ command }),
): Promise<void> {
  const { command, env } = await wrap([
    process.execPath,
    ...process.execArgv,
    process.argv[1] ?? '',
    ...argv,
    '--data-dir',
    root,
  ]);
  const [program, ...args] = command;
  const child = spawn(program, args, { env, detached: true, windowsHide: true });
  const ended = once(child, 'close') as Promise<[number | null, string]>;
  const result = Promise.all([ended, text(child.stderr)]).then(([[code, signal], errorOutput]) => ({
    status: code ?? signal,
    errorOutput,
  }));
  return followSubcommand({ stdin: child.stdin, stdout: child.stdout, result }, argv, options);
}

export async function followSubcommand(
  child: { readonly stdin: Writable; readonly stdout: Readable; readonly result: Promise<CommandResult> },
  argv: readonly string[],
  { stdin, stdout, signal }: SubcommandStreams,
): Promise<void> {
  if (stdin === undefined) child.stdin.end();
  if (stdout === undefined) child.stdout.resume();
  const streams = Promise.allSettled([
    stdout && pipeline(child.stdout, stdout, { signal }),
    stdin && pipeline(stdin, child.stdin, { signal }),
  ]);
  const [{ status, errorOutput: messages }, [output, input]] = await Promise.all([child.result, streams]);
  // A command that has failed closes its input early, and one whose output is closed fails.
  if (output.status === 'rejected') throw output.reason;
  signal?.throwIfAborted();
  if (status !== 0) {
    const reason = messages.replace(/^nestor: /gm, '').trim();
    throw new UserError(reason || `nestor ${argv.slice(0, 2).join(' ')} ended with ${status}`);
  }
  if (input.status === 'rejected') throw input.reason;
  process.stderr.write(messages);
}
