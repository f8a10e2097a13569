import { type IncomingMessage } from 'node:http';
import { type Clock, readAtMost } from '#machinery';
import { Refusal } from './refusal';

/** A request without data for this long, while it is being read, has stalled. */
const STALL_TIMEOUT_MS = 30_000;

/** Reads a whole body. @throws Refusal if it exceeds `maxBytes` */
export async function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  return readAtMost(request, maxBytes, () => new Refusal(413, `the request exceeds ${maxBytes} bytes`));
}

/**
 * Passes a body on as it arrives. Fails when the sender disconnects or stalls. If the consumer stops early, the request
 * can still get a response.
 */
export async function* readUntilStalled(request: IncomingMessage, clock: Clock): AsyncGenerator<Buffer> {
  const chunks = request.iterator({ destroyOnReturn: false }) as AsyncIterator<Buffer, undefined>;
  const next = async (): Promise<IteratorResult<Buffer, undefined>> => {
    const timer = clock.setTimer(STALL_TIMEOUT_MS, () => request.destroy(new Error('the sender has stalled')));
    try {
      return await chunks.next();
    } finally {
      timer.cancel();
    }
  };
  for (let chunk = await next(); chunk.done !== true; chunk = await next()) yield chunk.value;
}
