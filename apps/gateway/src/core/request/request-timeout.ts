import { badRequest, goQuote } from '#machinery';
import { isLongRunning } from './long-running';
import { type RequestInfo } from './request-info';

const units: ReadonlySet<string> = new Set(['ns', 'us', 'µs', 'μs', 'ms', 's', 'm', 'h']);

/**
 * Validates the parameter `timeout`, which client-go sends. It has no other effect, because requests are limited anyway. Streams ignore it.
 * @throws BadRequest
 */
export function checkTimeout(query: URLSearchParams, info: Pick<RequestInfo, 'verb' | 'subresource'>): void {
  const text = query.get('timeout');
  if (text === null || text === '' || isLongRunning(info)) return;
  const error = durationError(text);
  if (error !== undefined) throw badRequest(`invalid timeout specified in the request URL - time: ${error}`);
}

/** Why Go's `time.ParseDuration` rejects a text. */
function durationError(text: string): string | undefined {
  let rest = text.replace(/^[+-]/, '');
  if (rest === '0') return undefined;
  const invalid = `invalid duration ${goQuote(text)}`;
  if (rest === '') return invalid;
  while (rest !== '') {
    const [number = ''] = /^(?:\d+\.?\d*|\.\d+)/.exec(rest) ?? [];
    if (number === '') return invalid;
    const [unit = ''] = /^[^\d.]*/.exec(rest.slice(number.length)) ?? [];
    if (unit === '') return `missing unit in duration ${goQuote(text)}`;
    if (!units.has(unit)) return `unknown unit ${goQuote(unit)} in duration ${goQuote(text)}`;
    rest = rest.slice(number.length + unit.length);
  }
  return undefined;
}
