import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { runProgram } from '#host';

/** btrfs itself has refused a stream or a snapshot, as opposed to a connection that has failed. */
export class BtrfsError extends Error {
  /** The pool is full. An exceeded quota does not count. */
  get isOutOfSpace(): boolean {
    return /No space left/i.test(this.message);
  }
}

export function btrfs(...args: string[]): Promise<string> {
  return runProgram('btrfs', args);
}

export async function deleteSubvolumes(paths: readonly string[]): Promise<void> {
  if (paths.length > 0) await btrfs('subvolume', 'delete', ...paths);
}

/** The stream of a snapshot, or of its difference to `base`. It fails instead of ending early. */
export async function* sendSnapshot(
  path: string,
  base: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { child, failure } = start(['send', ...(base === undefined ? [] : ['-p', base]), path], signal);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const error = await failure;
    if (error !== undefined) throw error;
  } finally {
    child.kill('SIGKILL');
    await failure;
  }
}

/** Creates a snapshot in `folder` from a stream. `btrfs receive` follows any path in its input, so it is confined to that folder. */
export async function receiveSnapshot(stream: Readable, folder: string, signal: AbortSignal): Promise<void> {
  const { child, failure } = start(['receive', '--chroot', folder], signal);
  child.stdout.resume();
  // btrfs takes a stream that ends between two commands for complete, so the error of the stream counts too.
  const cut = await pipeline(stream, child.stdin).catch((error: unknown) => error as NodeJS.ErrnoException);
  const refusal = await failure;
  const error = cut && !['EPIPE', 'ERR_STREAM_PREMATURE_CLOSE'].includes(cut.code ?? '') ? cut : (refusal ?? cut);
  if (error) throw error;
}

function start(args: readonly string[], signal: AbortSignal) {
  const child = spawn('btrfs', ['--quiet', ...args], { signal });
  const failure: Promise<Error | undefined> = Promise.all([text(child.stderr), once(child, 'close')]).then(
    ([stderr, [code]]) => {
      if (code === null) return new Error(`btrfs ${args[0]} was killed`);
      return code === 0 ? undefined : new BtrfsError(`btrfs ${args[0]}: ${stderr.replace(/^Chroot to .*/, '').trim()}`);
    },
    (error: unknown) => error as Error,
  );
  return { child, failure };
}
