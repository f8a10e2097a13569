import { type Resource } from '#api';
import { collectionPath, type Connection, withQuery } from '#client';
import { ApiError, type Status } from '#machinery';
import { type WatchOptions } from './options';

/** Tests advance the clock, and a watch must outlast that. */
const WATCH_SECONDS = 10 * 365 * 86_400;

/**
 * Resolves when the API has accepted the watch.
 * @returns a function that resolves with the next event, or with undefined after the end
 */
export async function openWatch(
  connection: Connection,
  resource: Resource<unknown>,
  { namespace, ...query }: WatchOptions,
  signal: AbortSignal,
): Promise<() => Promise<unknown>> {
  const parameters = { ...query, watch: 'true', timeoutSeconds: WATCH_SECONDS };
  const events = await connection.watch(withQuery(collectionPath(resource, namespace), parameters), signal);
  const iterator = events[Symbol.asyncIterator]();
  return async () => {
    try {
      const result = await iterator.next();
      if (result.done === true) return undefined;
      if (result.value.type === 'ERROR') throw new ApiError(result.value.object as unknown as Status);
      return result.value;
    } catch (error) {
      if (signal.aborted) return undefined;
      throw error;
    }
  };
}
