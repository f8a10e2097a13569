import { badRequest, parseDuration } from '#machinery';
import { isLongRunning } from './long-running';
import { type RequestInfo } from './request-info';

/**
 * Validates the parameter `timeout`, which client-go sends. It has no other effect, because requests are limited anyway. Streams ignore it.
 * @throws BadRequest
 */
export function checkTimeout(query: URLSearchParams, info: Pick<RequestInfo, 'verb' | 'subresource'>): void {
  const text = query.get('timeout');
  if (text === null || text === '' || isLongRunning(info)) return;
  const parsed = parseDuration(text);
  if ('error' in parsed) throw badRequest(`invalid timeout specified in the request URL - time: ${parsed.error}`);
}
