import { HttpError } from '../http-error';

/** Valid names of header fields, by their received form. Most requests use the same few. */
const known = new Map<string, string>();
const maximumKnown = 1000;
const token = /^[!#$%&'*+\-.^_`|~\w]+$/;
/** Control characters, including line breaks without their other half. Tabs are valid in values. */
// oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
const control = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]|\r(?!\n)|(?<!\r)\n/;

/** @returns the name in lower case. Throws an `HttpError` for an invalid name, also for one that ends with a space. */
function fieldName(received: string): string {
  let name = known.get(received);
  if (name === undefined) {
    if (!token.test(received)) throw new HttpError(400, 'invalid header field name');
    name = received.toLowerCase();
    if (known.size >= maximumKnown) known.clear();
    known.set(received, name);
  }
  return name;
}

/**
 * Parses the lines after the first one, and checks all for control characters. Folded lines are invalid, since servers disagree about them.
 * @param start index of the first field
 */
export function parseFields(head: string, start: number): string[] {
  if (control.test(head)) throw new HttpError(400, 'invalid character in a header field');
  const fields: string[] = [];
  while (start < head.length) {
    let end = head.indexOf('\r\n', start);
    if (end < 0) end = head.length;
    const colon = head.indexOf(':', start);
    if (colon < 0 || colon > end) throw new HttpError(400, 'a header field has no colon');
    fields.push(fieldName(head.slice(start, colon)), withoutPadding(head, colon + 1, end));
    start = end + 2;
  }
  return fields;
}

/** Not `trim`, which also removes the byte 0xA0: the end of `à` in UTF-8. */
function withoutPadding(text: string, start: number, end: number): string {
  const isPadding = (index: number): boolean => text[index] === ' ' || text[index] === '\t';
  while (start < end && isPadding(start)) start++;
  while (end > start && isPadding(end - 1)) end--;
  return text.slice(start, end);
}

/** `Content-Length` is a number without sign. Several values, even equal ones, are refused: servers could choose different ones. */
export function parseLength(value: string): number {
  if (!/^\d{1,15}$/.test(value)) throw new HttpError(400, 'invalid content-length');
  return Number(value);
}

/** The options of a `Connection` header in lower case. */
export function connectionOptions(value: string): readonly string[] {
  return value
    .toLowerCase()
    .split(',')
    .map((option) => option.trim());
}
