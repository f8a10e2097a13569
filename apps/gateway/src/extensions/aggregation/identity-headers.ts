import { type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import { type UserInfo } from '#kinds';
import { utf8HeaderValue } from '#machinery';

/** Characters of header names (RFC 9110, section 5.6.2), without the percent sign, which starts an escape. */
const plainCharacter = /[!#$&'*+\-.^_`|~\dA-Za-z]/;

/** The headers in which extension API servers expect the user of a request. */
export function identityHeaders({ name, groups, uid, extra = {} }: UserInfo): OutgoingHttpHeaders {
  return {
    'X-Remote-User': utf8HeaderValue(name),
    'X-Remote-Group': groups.map(utf8HeaderValue),
    ...(uid === undefined || uid === '' ? {} : { 'X-Remote-Uid': utf8HeaderValue(uid) }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`X-Remote-Extra-${escapeKey(key)}`, values.map(utf8HeaderValue)]),
    ),
  };
}

/** Removes headers in which a client claims to be a user. */
export function withoutIdentity(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith('x-remote-')));
}

function escapeKey(key: string): string {
  return [...Buffer.from(key, 'utf8')]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return plainCharacter.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');
}
