import { spawn } from 'node:child_process';
import { RuntimeError } from './runtime-error';

/** A program may report an error for each of a million files. */
const maxErrorLength = 16 * 1024;

export interface ProgramResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ProgramOptions {
  readonly input?: string;
  readonly cwd?: string;
  /** Absent: this process's. */
  readonly env?: NodeJS.ProcessEnv;
  /** Kills the program after this time. */
  readonly limitMs?: number;
}

/** Runs a program until it exits, with any exit code. Rejects with `RuntimeError` only if it cannot be started. */
export function tryProgram(
  program: string,
  args: readonly string[],
  { input, limitMs, ...options }: ProgramOptions = {},
): Promise<ProgramResult> {
  return new Promise((resolve, reject) => {
    const limit = limitMs === undefined ? {} : { timeout: limitMs, killSignal: 'SIGKILL' as const };
    const child = spawn(program, args, { stdio: 'pipe', ...options, ...limit });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(0, maxErrorLength)));
    child.once('error', (error) => reject(new RuntimeError('unavailable', `cannot run ${program}: ${error.message}`)));
    child.once('close', (code) => resolve({ code: code ?? 1, stdout, stderr }));
    // EPIPE: the program exited without reading its input. Its exit code says why.
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
  });
}

/** Like `tryProgram`, but resolves with standard output, and rejects with standard error if the exit code is not 0. */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await tryProgram(program, args, options);
  if (code !== 0) throw new Error(`${program}: ${stderr.trim() || `exit code ${code}`}`);
  return stdout;
}

/** Whether a program is installed: `--version` succeeds. */
export function hasProgram(program: string): Promise<boolean> {
  return tryProgram(program, ['--version']).then(
    ({ code }) => code === 0,
    () => false,
  );
}
