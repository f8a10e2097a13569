import { ApiError, badRequest, parseDuration, timeout } from '#machinery';
import { isLongRunning } from './long-running';
import { type RequestInfo } from './request-info';

/** Upstream's `--request-timeout`. */
export const maximumRequestMs = 60_000;

/**
 * The request's time limit from the query parameter `timeout`. Undefined for streams, and if the parameter is absent or not positive.
 * @throws BadRequest
 */
export function timeoutMs(query: URLSearchParams, info: Pick<RequestInfo, 'verb' | 'subresource'>): number | undefined {
  const text = query.get('timeout');
  if (text === null || text === '' || isLongRunning(info)) return undefined;
  const parsed = parseDuration(text);
  if ('error' in parsed) throw badRequest(`invalid timeout specified in the request URL - time: ${parsed.error}`);
  return parsed.nanos > 0n ? Math.min(Number(parsed.nanos) / 1e6, maximumRequestMs) : undefined;
}

export const timedOut = (): ApiError => timeout('request did not complete within the allotted timeout');
