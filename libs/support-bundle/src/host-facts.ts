import { open } from 'node:fs/promises';
import os from 'node:os';
import { tryProgram } from '#host';

const COMMAND_MS = 20_000;
const MAX_TEXT_BYTES = 2 << 20;

/** Runs a program, and resolves with all that it has printed. A failure is part of the text. */
export function outputOf(program: string, ...args: string[]): Promise<string> {
  return tryProgram(program, args, { limitMs: COMMAND_MS, maxOutput: MAX_TEXT_BYTES }).then(
    ({ code, exceeded, stdout, stderr }) => {
      const failure = exceeded ? `stopped after ${COMMAND_MS / 1000} s or 2 MiB` : `failed: ${code}`;
      return `${stdout}${stderr}${code === 0 ? '' : `(${failure})\n`}`;
    },
    (error: Error) => `(failed: ${((error.cause ?? error) as NodeJS.ErrnoException).code})\n`,
  );
}

/** The last whole lines of a file, 2 MiB at most. */
export async function tailOf(file: string): Promise<string> {
  const handle = await open(file);
  try {
    const position = Math.max(0, (await handle.stat()).size - MAX_TEXT_BYTES);
    const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(MAX_TEXT_BYTES), position });
    const text = buffer.toString('utf8', 0, bytesRead);
    return position === 0 ? text : text.replace(/^[^\n]*/, '(earlier lines are left out)');
  } finally {
    await handle.close();
  }
}

/** Leaves out environment variables and the command lines of processes, which may have secrets. */
export async function hostFacts(dataDir: string): Promise<string> {
  const commands: readonly (readonly [string, ...string[]])[] = [
    ['cat', '/etc/os-release', '/proc/meminfo', '/proc/self/cgroup'],
    ['df', '-h', dataDir],
    ['df', '-i', dataDir],
    ['ip', '-brief', 'address'],
    ['ip', 'route'],
    ...['nats-server', 'crun', 'runc', 'docker', 'nft'].map((program) => [program, '--version'] as const),
  ];
  const outputs = commands.map(async (command) => `$ ${command.join(' ')}\n${await outputOf(...command)}`);
  const summary = [
    `time: ${new Date().toISOString()}`,
    `system: ${os.hostname()} ${os.type()} ${os.release()} ${os.machine()}`,
    `user ID: ${process.getuid?.()}`,
    `uptime: ${Math.round(os.uptime())} s`,
    `CPUs: ${os.availableParallelism()}, load ${os.loadavg().join(' ')}`,
  ];
  return [`${summary.join('\n')}\n`, ...(await Promise.all(outputs))].join('\n');
}
