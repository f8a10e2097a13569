import { HttpError } from './http-error';

/**
 * The path that rules are compared with, as nginx computes it: without query, decoded, with `.` and `..` resolved and slashes merged. Otherwise
 * `/public/..%2fadmin` would get past a rule for `/admin`. The backend gets the path as it was received.
 */
export function matchedPath(target: string): string {
  const end = target.indexOf('?');
  const path = end < 0 ? target : target.slice(0, end);
  return /%|\/\/|\/\.|#/.test(path) ? normalize(path) : path;
}

function normalize(path: string): string {
  if (path.includes('#')) throw new HttpError(400, 'invalid request target');
  const decoded = path.replace(/%([\da-f]{2})?/gi, (_, digits: string | undefined) => {
    if (digits === undefined || digits === '00') throw new HttpError(400, 'invalid request target');
    return String.fromCharCode(parseInt(digits, 16));
  });
  const segments: string[] = [];
  const parts = decoded.split('/');
  for (const [index, part] of parts.entries()) {
    const isLast = index === parts.length - 1;
    if (part === '..' && segments.pop() === undefined) throw new HttpError(400, 'invalid request target');
    if (part !== '' && part !== '.' && part !== '..') segments.push(part);
    else if (isLast) segments.push('');
  }
  return `/${segments.join('/')}`;
}

/** Percent-encodes the characters of a text that match. Each character is a byte. */
export function percentEncode(text: string, unsafe = /[^\w\-.~!$&'()*+,;=:@/]/g): string {
  return text.replace(unsafe, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
}

/** Encodes what would end the target in a request line. */
export function asTarget(text: string): string {
  return percentEncode(text, /[^!-"$-~]/g);
}

/** The host of an authority in lower case, without port and final dot. */
export function hostOf(authority: string): string {
  const colon = authority.endsWith(']') ? -1 : authority.lastIndexOf(':');
  const host = colon < 0 ? authority : authority.slice(0, colon);
  const lower = /[A-Z]/.test(host) ? host.toLowerCase() : host;
  return lower.endsWith('.') ? lower.slice(0, -1) : lower;
}

/** The authority of a URL for the same host on another port. */
export function authorityOn(authority: string, port: number, defaultPort: number): string {
  const host = authority.replace(/:\d*$/, '');
  return port === defaultPort ? host : `${host}:${port}`;
}
