import { type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { type Fields, hopFields } from '../exchange';

/** Fields of the connection and its framing, which HTTP/2 does not have. */
const excluded: ReadonlySet<string> = new Set(hopFields);

/** The fields of a message without pseudo-headers. */
export function receivedFields(raw: readonly string[], headers: IncomingHttpHeaders, isRequest: boolean): Fields {
  const fields: string[] = [];
  for (let index = 0; index < raw.length; index += 2) {
    const name = raw[index] as string;
    if (name.startsWith(':') || excluded.has(name)) continue;
    if (isRequest && (name === 'cookie' || name === 'content-length')) continue;
    fields.push(name, raw[index + 1] as string);
  }
  // Clients of HTTP/2 may send each cookie as a field of its own; other servers expect a single one (RFC 9113, section 8.2.3).
  if (isRequest && headers.cookie !== undefined) fields.push('cookie', headers.cookie);
  return fields;
}

/** The form that `node:http2` sends. It throws if a field such as `content-type` has several values, so they are joined. */
export function sentHeaders(fields: Fields): OutgoingHttpHeaders {
  const values = new Map<string, string[]>();
  for (let index = 0; index < fields.length; index += 2) {
    const name = fields[index] as string;
    const value = fields[index + 1] as string;
    const known = values.get(name);
    if (known !== undefined) known.push(value);
    else if (!excluded.has(name)) values.set(name, [value]);
  }
  return Object.fromEntries(
    [...values].map(([name, all]) => [name, name === 'set-cookie' ? all : all.join(name === 'cookie' ? '; ' : ', ')]),
  );
}
