import fs from 'node:fs/promises';
import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { ignoreMissing } from '#host';
import { type ContainerRuntime, rotateLog } from '#runtime';
import { CriEntries } from './cri-entries';

const tailBytes = 64 * 1024;
const bufferBytes = 2 ** 20;
const streams = ['stdout', 'stderr'] as const;
type Stream = (typeof streams)[number];

/**
 * Copies a container's log to a file in CRI's format, until the container ends or `signal` aborts. Continues after the entries that the file has
 * already. The file is rotated like the logs of the native runtime.
 */
export async function copyLog(
  runtime: Pick<ContainerRuntime, 'logs'>,
  id: string,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const last = await lastTimes(file);
  const copy = new CopyFile(file);
  const outputs = streams.map((stream) => copy.stream(new CriEntries(stream, last[stream])));
  const [stdout, stderr] = outputs as [Writable, Writable];
  const since = Math.min(...streams.map((stream) => Date.parse(last[stream])));
  const options = { follow: true, timestamps: true, ...(Number.isNaN(since) ? {} : { since }) };
  // Handle write errors even after `signal` has aborted: an unhandled stream error would end the process.
  const written = Promise.all(outputs.map((output) => finished(output)));
  const failure = new AbortController();
  written.catch((error: unknown) => failure.abort(error));
  const stop = AbortSignal.any([signal, failure.signal]);
  await Promise.race([runtime.logs(id, options, stdout, stderr, stop), written]);
  // The line that was just being read is read again next time.
  if (signal.aborted) return;
  for (const output of outputs) output.end();
  await written;
}

/** Writes to a file in turns, so that both streams use the same one after a rotation. */
class CopyFile {
  private last: Promise<void> = Promise.resolve();

  constructor(private readonly file: string) {}

  /** A stream of lines, which become entries. Lines that arrive during a write are written together. */
  stream(entries: CriEntries): Writable {
    const append = (bytes: Buffer, done: (error?: Error) => void): void =>
      void this.append(bytes).then(() => done(), done);
    return new Writable({
      highWaterMark: bufferBytes,
      write: (chunk: Buffer, _encoding, done) => append(entries.add(chunk), done),
      writev: (chunks, done) => append(entries.add(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer))), done),
      final: (done) => append(entries.add(Buffer.alloc(0), true), done),
    });
  }

  private append(bytes: Buffer): Promise<void> {
    if (bytes.length === 0) return Promise.resolve();
    const written = this.last.then(async () => {
      await rotateLog(this.file);
      await fs.appendFile(this.file, bytes, { mode: 0o640 });
    });
    this.last = written.catch(() => undefined);
    return written;
  }
}

/**
 * The times of the last entries of both streams; empty if there is none. They differ, since entries of the streams may be slightly out of
 * order.
 */
async function lastTimes(file: string): Promise<Readonly<Record<Stream, string>>> {
  for (const name of [file, `${file}.1`]) {
    const lines = (await readTail(name)).split('\n');
    // Without a newline at the end the last entry is incomplete, since an agent was killed.
    if (lines.at(-1) !== '') await fs.appendFile(name, '\n');
    // The first line may have been cut, and the last one has no newline.
    const entries = lines.slice(lines.length > 2 ? 1 : 0, -1).map((line) => line.split(' ', 2));
    const [earliest] = entries[0] ?? [];
    if (earliest === undefined) continue;
    const lastOf = (stream: Stream): string => entries.findLast((entry) => entry[1] === stream)?.[0] ?? earliest;
    return { stdout: lastOf('stdout'), stderr: lastOf('stderr') };
  }
  return { stdout: '', stderr: '' };
}

async function readTail(file: string): Promise<string> {
  const handle = await fs.open(file).catch(ignoreMissing);
  if (handle === undefined) return '';
  try {
    const { size } = await handle.stat();
    const { buffer, bytesRead } = await handle.read(
      Buffer.alloc(tailBytes),
      0,
      tailBytes,
      Math.max(0, size - tailBytes),
    );
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await handle.close();
  }
}
