import { ApiError, delay, systemClock } from '#machinery';

const PATIENCE_MS = 10_000;
const PAUSE_MS = 100;
/** Status codes after which upstream's clients retry. */
const PASSING: readonly number[] = [429, 500, 502, 503, 504];

/** A request failed permanently, or was still failing at the time limit. */
export class ImpatientError extends Error {}

/**
 * Retries a request for up to ten seconds if there is no response or a temporary error. The caller handles `AlreadyExists` and `NotFound`, which an
 * earlier attempt may have caused.
 */
export async function patiently<T>(what: string, attempt: (tries: number) => Promise<T>): Promise<T> {
  const started = performance.now();
  for (let tries = 0; ; tries++) {
    try {
      const response = await attempt(tries);
      const took = performance.now() - started;
      if (took > PATIENCE_MS) throw new ImpatientError(`${what}: took ${Math.round(took)} ms`);
      return response;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const isOver = performance.now() - started > PATIENCE_MS;
      if (isOver || !isTemporary(error)) throw new ImpatientError(`${what}: ${error.code} ${error.message}`);
      await delay(systemClock, PAUSE_MS);
    }
  }
}

export function isTemporary(error: unknown): boolean {
  return error instanceof ApiError && PASSING.includes(error.code);
}
