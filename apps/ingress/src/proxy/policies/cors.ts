import { type Cors } from '../../table/routing-table';
import { fieldOf, type Fields } from '../exchange';

const managed = /^access-control-(?:allow-origin|allow-credentials|expose-headers)$/;

/** The fields for a response to this request; undefined if its origin is not allowed. */
export function corsFields(cors: Cors, request: Fields): Fields | undefined {
  const origin = fieldOf(request, 'origin') ?? '';
  const allowed = cors.origins.includes('*')
    ? '*'
    : cors.origins.some((one) => matches(one, origin.toLowerCase(), cors.matchesSubdomains === true))
      ? origin
      : undefined;
  if (allowed === undefined) return undefined;
  return [
    ...['access-control-allow-origin', allowed],
    ...(cors.allowsCredentials ? ['access-control-allow-credentials', 'true'] : []),
    ...(cors.exposedHeaders === '' ? [] : ['access-control-expose-headers', cors.exposedHeaders]),
  ];
}

/** Headers of the response to a CORS preflight. */
export function preflightFields(cors: Cors, request: Fields): Fields {
  // Browsers take `*` literally if the request has credentials.
  const allowed = (configured: string, asked: string): string =>
    configured === '*' ? (fieldOf(request, asked) ?? '') : configured;
  const methods = allowed(cors.methods, 'access-control-request-method');
  const headers = allowed(cors.headers, 'access-control-request-headers');
  return [
    ...(methods === '' ? [] : ['access-control-allow-methods', methods]),
    ...(headers === '' ? [] : ['access-control-allow-headers', headers]),
    ...['access-control-max-age', String(cors.maxAgeSeconds)],
  ];
}

/** Replaces what the backend says itself. */
export function withCors(fields: Fields, own: Fields): Fields {
  const others = fields.filter((_, index) => !managed.test(fields[index - (index % 2)] ?? ''));
  return [...others, ...own];
}

function matches(pattern: string, origin: string, matchesSubdomains: boolean): boolean {
  const [start = '', end] = pattern.split('*');
  if (end === undefined) return pattern === origin;
  const label = origin.slice(start.length, origin.length - end.length);
  const allowed = !matchesSubdomains ? /^[\w-]+$/ : end === '' ? /^[\w.-]+(?::\d+)?$/ : /^[\w.-]+$/;
  return origin === `${start}${label}${end}` && allowed.test(label);
}
