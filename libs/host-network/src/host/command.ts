import { spawn } from 'node:child_process';

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program and waits until it ends. Rejects only if it cannot be started or exceeds its time limit. */
export type RunCommand = (argv: readonly string[], input?: string) => Promise<CommandResult>;

/** In characters. Longer output is cut off. `ip -json` prints about 500 for each pod. */
const MAX_OUTPUT = 16 * 1024 * 1024;

/**
 * Runs programs on this host.
 * @param prefix put before every command, for instance `ip netns exec x`
 */
export function createRunCommand(timeoutMs = 10_000, prefix: readonly string[] = []): RunCommand {
  return (argv, input = '') =>
    new Promise((resolve, reject) => {
      const [program = '', ...rest] = [...prefix, ...argv];
      const child = spawn(program, rest, { stdio: ['pipe', 'pipe', 'pipe'] });
      // Not the `timeout` option of `spawn`: its timer remains if the program cannot be started, and keeps this process
      // alive.
      const limit = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
      let stdout = '';
      let stderr = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout = (stdout + text).slice(0, MAX_OUTPUT)));
      child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(0, MAX_OUTPUT)));
      // The pipe breaks if a program ends without reading its input. The exit code says whether that is an error.
      child.stdin.on('error', () => undefined);
      child.on('error', (error) => {
        clearTimeout(limit);
        reject(error);
      });
      child.on('close', (code, signal) => {
        clearTimeout(limit);
        if (signal !== null)
          return reject(new Error(`${argv.join(' ')} was ended by ${signal} (${timeoutMs} ms at most)`));
        resolve({ code: code ?? -1, stdout, stderr });
      });
      child.stdin.end(input);
    });
}
