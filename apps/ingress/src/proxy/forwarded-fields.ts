import { type Request, schemeOf } from './exchange';

/** What this proxy says itself. Values from clients could pretend another origin. */
const replaced: ReadonlySet<string> = new Set([
  'forwarded',
  // CGI programs take it for a setting of theirs (httpoxy).
  'proxy',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-port',
  'x-forwarded-proto',
  'x-forwarded-scheme',
  'x-original-forwarded-for',
  'x-real-ip',
  'x-scheme',
]);

/**
 * The fields that a backend gets, as from ingress-nginx. Names with an underscore are dropped, since many servers cannot tell them from those
 * with a hyphen.
 */
export function forwardedFields({ fields, authority, origin }: Request, requestId: string): string[] {
  const forwarded: string[] = [];
  let hasId = false;
  for (let index = 0; index < fields.length; index += 2) {
    const name = fields[index] as string;
    const value = fields[index + 1] as string;
    if (name === 'x-forwarded-for') forwarded.push('x-original-forwarded-for', value);
    else if (!replaced.has(name) && !name.includes('_')) forwarded.push(name, value);
    if (name === 'x-request-id') hasId = true;
  }
  const scheme = schemeOf(origin);
  if (!hasId) forwarded.push('x-request-id', requestId);
  forwarded.push('x-real-ip', origin.clientAddress);
  forwarded.push('x-forwarded-for', origin.clientAddress);
  forwarded.push('x-forwarded-host', origin.forwardedHost || authority);
  forwarded.push('x-forwarded-port', String(origin.port));
  forwarded.push('x-forwarded-proto', scheme);
  forwarded.push('x-forwarded-scheme', scheme);
  forwarded.push('x-scheme', scheme);
  return forwarded;
}
