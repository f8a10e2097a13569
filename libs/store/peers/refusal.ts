import { errorMessage } from '#machinery';
import { type Logger } from '#telemetry';

/** Rejects a request with an HTTP status. The message is for the peer's log. */
export class Refusal extends Error {
  constructor(
    readonly status: 400 | 401 | 404 | 412 | 413,
    message: string,
  ) {
    super(message);
  }
}

/** The error response for a failed request. Rejected and malformed requests are also logged here. */
export function failureOf(error: unknown, logger: Logger): { readonly status: number; readonly text: string } {
  if (error instanceof Refusal) {
    logger.warn({ reason: error.message }, 'rejected a request from a peer');
    return { status: error.status, text: error.message };
  }
  if (error instanceof RangeError) {
    logger.warn({ err: error }, 'a peer sent an invalid message');
    return { status: 400, text: 'invalid message' };
  }
  return { status: 503, text: errorMessage(error) };
}
