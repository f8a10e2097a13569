import { type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import { type UserInfo } from '#kinds';

/** Characters of header names (RFC 9110, section 5.6.2), without the percent sign, which starts an escape. */
const plainCharacter = /[!#$&'*+\-.^_`|~\dA-Za-z]/;

/** The headers in which extension API servers expect the user of a request. */
export function identityHeaders({ name, groups, uid, extra = {} }: UserInfo): OutgoingHttpHeaders {
  return {
    'X-Remote-User': headerValue(name),
    'X-Remote-Group': groups.map(headerValue),
    ...(uid === undefined || uid === '' ? {} : { 'X-Remote-Uid': headerValue(uid) }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`X-Remote-Extra-${escapeKey(key)}`, values.map(headerValue)]),
    ),
  };
}

/** Removes headers in which a client claims to be a user. */
export function withoutIdentity(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith('x-remote-')));
}

/** Header values are sent as Latin-1. This sends the bytes of the text in UTF-8, as Go does. */
function headerValue(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

function escapeKey(key: string): string {
  return [...Buffer.from(key, 'utf8')]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return plainCharacter.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');
}
