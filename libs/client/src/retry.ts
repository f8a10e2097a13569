import { ApiError, type Clock, failure, type Status, delay, genericServerResponse } from '#machinery';
import { type RawCall } from './object-client';
import { type Body, type Transport, TransportError } from './transport';

export interface RetryOptions {
  readonly clock: Clock;
  readonly random: () => number;
}

/** How a call may be retried. */
export interface Repeatable {
  /** The call can be retried even if an earlier attempt may have succeeded. */
  readonly isIdempotent: boolean;
  /** Do not retry after a 429: for evictions it means that a disruption budget forbids them. */
  readonly isBusyFinal?: boolean;
}

const attempts = 5;
const firstDelayMs = 50;
const longestDelayMs = 10_000;

/** An `ApiError` of a retry. An earlier attempt may have succeeded and caused the error. */
export class RepeatedCallError extends Error {
  constructor(override readonly cause: ApiError) {
    super(cause.message);
  }
}

/**
 * Makes up to five attempts with exponential backoff and jitter. Retries if the request was not sent, if the API is overloaded
 * (429, or 503 with Retry-After), and for idempotent calls also if the response was lost. Rejects with `ApiError`, or with a
 * `RepeatedCallError` if an earlier attempt may have succeeded.
 */
export async function callWithRetry(
  transport: Transport,
  call: RawCall,
  { isIdempotent, isBusyFinal = false }: Repeatable,
  { clock, random }: RetryOptions,
): Promise<Body> {
  let isRepeated = false;
  for (let attempt = 1; ; attempt++) {
    let waitMs = firstDelayMs * 2 ** (attempt - 1);
    try {
      const { status, body } = await transport.call(call);
      if (status >= 200 && status < 300) return body;
      const error = toApiError(status, body);
      const retryAfter = error.status.details?.retryAfterSeconds;
      const isBusy = (status === 429 && !isBusyFinal) || (status === 503 && retryAfter !== undefined);
      if (!isBusy || attempt >= attempts) throw isRepeated ? new RepeatedCallError(error) : error;
      waitMs = Math.max(waitMs, (retryAfter ?? 0) * 1000);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (!(error.isUnsent || isIdempotent)) throw unavailable(error.message, false);
      if (attempt >= attempts)
        throw unavailable(
          error.isUnsent ? error.message : `${error.message} (the last of ${attempts} attempts)`,
          error.isUnsent,
        );
      isRepeated ||= !error.isUnsent;
    }
    await delay(clock, Math.min(longestDelayMs, waitMs) * (0.75 + random() / 2));
  }
}

/** Converts an error response. Creates a `Status` if the body has none, for example because a proxy has responded. */
export function toApiError(code: number, body: Body): ApiError {
  if (typeof body === 'object' && body !== null && 'kind' in body && body.kind === 'Status') {
    return new ApiError(body as unknown as Status);
  }
  // The API responds with text if it does not know the path. Clients report that like an unknown object, as client-go.
  if (code === 404) return genericServerResponse(404);
  const message = typeof body === 'string' && body !== '' ? body.slice(0, 1024) : `the server returned ${code}`;
  return failure(code, '', message);
}

function unavailable(message: string, isUnsent: boolean): ApiError {
  return isUnsent ? failure(503, 'ServiceUnavailable', message) : failure(504, 'Timeout', message);
}
