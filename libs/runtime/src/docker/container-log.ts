import { once } from 'node:events';
import { type Writable } from 'node:stream';
import { type LogOptions } from '../container-runtime';
import { type Engine } from './engine';
import { type LogMessage, logMessagesOf } from './log-messages';
import { tailStart } from './log-tail';

const newline = Buffer.from('\n');

/** Copies a container's log. Lines of any length arrive whole, with at most one timestamp each, and count as one. */
export async function copyLog(
  engine: Engine,
  { id, tty }: { readonly id: string; readonly tty: boolean },
  options: LogOptions,
  outputs: { readonly stdout: Writable; readonly stderr: Writable },
  signal: AbortSignal | undefined,
): Promise<void> {
  if (signal?.aborted === true || options.limitBytes === 0) return;
  const request = {
    timestamps: true,
    stdout: options.stream !== 'Stderr',
    stderr: options.stream !== 'Stdout',
    ...(options.since === undefined ? {} : { since: (options.since / 1000).toFixed(9) }),
  };
  const entries = async (tail: number): Promise<AsyncIterable<LogMessage>> =>
    logMessagesOf(await engine.call((docker) => docker.containerLogs(id, { ...request, follow: false, tail })), tty);
  const start = options.tailLines === undefined ? {} : await tailStart(entries, options.tailLines);
  const source = await engine.call((docker) =>
    docker.containerLogs(id, { ...request, ...start, follow: options.follow }),
  );
  const stop = (): void => void source.destroy();
  signal?.addEventListener('abort', stop, { once: true });
  let budget = options.limitBytes ?? Infinity;
  const lines = new LineJoiner(options.timestamps);
  try {
    for await (const message of logMessagesOf(source, tty)) {
      const bytes = lines.join(message).subarray(0, budget);
      budget -= bytes.length;
      if (bytes.length > 0) await write(message.stream === 'stderr' ? outputs.stderr : outputs.stdout, bytes, signal);
      if (budget <= 0 || signal?.aborted) return;
    }
  } catch (error) {
    if (!signal?.aborted) throw error;
  } finally {
    signal?.removeEventListener('abort', stop);
    source.destroy();
  }
}

/**
 * Joins the pieces of a long line: keeps the timestamp of the first only, and adds the newline that the `local` driver of older
 * engines omits after the last.
 */
export class LineJoiner {
  private readonly isContinued = { stdout: false, stderr: false };

  constructor(private readonly hasTimestamps: boolean) {}

  join({ stream, stamp, text, isContinued }: LogMessage): Buffer {
    const isContinuation = this.isContinued[stream];
    this.isContinued[stream] = isContinued;
    const isNewlineMissing = isContinuation && !isContinued && text.at(-1) !== newline[0];
    const hasStamp = this.hasTimestamps && !isContinuation;
    if (!hasStamp && !isNewlineMissing) return text;
    return Buffer.concat([...(hasStamp ? [Buffer.from(stamp)] : []), text, ...(isNewlineMissing ? [newline] : [])]);
  }
}

async function write(output: Writable, bytes: Buffer, signal: AbortSignal | undefined): Promise<void> {
  if (output.destroyed) throw new Error('the reader of the log has disconnected');
  if (!output.write(bytes)) await once(output, 'drain', signal === undefined ? {} : { signal });
}
