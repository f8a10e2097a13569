import { createInterface } from 'node:readline';

/** The lines of a stream. An error of the stream rejects the loop over them, and cannot end the process once that loop has ended. */
export function streamLines(input: NodeJS.ReadableStream): AsyncIterable<string> {
  return createInterface({ input, crlfDelay: Infinity }).on('error', () => undefined);
}
