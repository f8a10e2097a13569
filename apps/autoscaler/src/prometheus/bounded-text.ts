import { type Readable } from 'node:stream';
import { readAtMost } from '#machinery';

/** Reads a stream as UTF-8. Rejects and closes it after `maximumBytes`. */
export async function boundedText(stream: Readable, maximumBytes: number): Promise<string> {
  const tooLarge = (): Error => new Error(`the response has more than ${maximumBytes} bytes`);
  return String(await readAtMost(stream, maximumBytes, tooLarge));
}
