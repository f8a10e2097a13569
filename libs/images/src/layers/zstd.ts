import { spawn } from 'node:child_process';
import { pipeline, type Transform } from 'node:stream';
import { text } from 'node:stream/consumers';
import zlib from 'node:zlib';
import { ZstdError, zstdFrames } from './zstd-frames';

/** Node 22.15 and later. */
const { createZstdDecompress } = zlib as { createZstdDecompress?: () => Transform };

/** Decompresses all frames of a zstd stream, with the program `zstd` if this Node has no decompressor for it. */
export async function* decompressZstd(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  if (createZstdDecompress === undefined) return yield* decompressWithProgram(source);
  const decompressor = createZstdDecompress();
  // An error of the source destroys the decompressor, whose iteration then throws it.
  pipeline(zstdFrames(source), decompressor, () => undefined);
  yield* decompressor as AsyncIterable<Buffer>;
}

async function* decompressWithProgram(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  const child = spawn('zstd', ['--decompress', '--stdout', '--quiet'], { stdio: 'pipe' });
  const problem = text(child.stderr).catch(() => '');
  const exit = new Promise<number | null>((resolve, reject) => {
    child.once('close', resolve);
    child.once('error', () =>
      reject(new Error(`layers compressed with zstd need Node 22.15 or later (this is ${process.version}) or zstd`)),
    );
  });
  exit.catch(() => undefined);
  let sourceError: NodeJS.ErrnoException | null | undefined;
  pipeline(source, child.stdin, (error) => (sourceError = error));
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const code = await exit;
    // EPIPE: the program ended first, and says why.
    if (sourceError && sourceError.code !== 'EPIPE') throw sourceError;
    if (code !== 0) throw new ZstdError(`invalid zstd stream: ${(await problem).trim()}`);
  } finally {
    child.kill('SIGKILL');
  }
}
