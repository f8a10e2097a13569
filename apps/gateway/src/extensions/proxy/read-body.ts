import { type IncomingMessage } from 'node:http';
import { readAtMost } from '#machinery';

/** @throws RangeError if the body is larger */
export async function readBody(response: IncomingMessage, maximumBytes: number): Promise<Buffer> {
  return readAtMost(response, maximumBytes, () => new RangeError(`the response is larger than ${maximumBytes} bytes`));
}
