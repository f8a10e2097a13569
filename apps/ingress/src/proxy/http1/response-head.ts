import { connectionFields } from '#machinery';
import { type Fields } from '../exchange';
import { HttpError } from '../http-error';
import { connectionOptions, parseFields, parseLength } from './fields';

export interface ResponseHead {
  readonly status: number;
  /** Without the fields of the connection and its framing, except for content-length. */
  readonly fields: Fields;
  readonly body: BodyFraming;
  /** Whether the server accepts further requests on this connection. */
  readonly isPersistent: boolean;
}

/** How the end of a body is found: after this many bytes, by its last chunk, or by the end of the connection. */
export type BodyFraming = number | 'chunked' | 'until-close';

const statusLine = /^HTTP\/1\.([01]) ([1-9]\d\d)(?: |\r\n|$)/;

const endsHere: ReadonlySet<string> = new Set([...connectionFields, 'trailer']);

/** Parses a response up to its empty line. @param method of the request */
export function parseResponseHead(head: string, method: string): ResponseHead {
  const lineEnd = head.indexOf('\r\n');
  const line = statusLine.exec(head);
  if (line === null) throw new HttpError(502, 'invalid status line');
  const status = Number(line[2]);
  const received = parseFields(head, lineEnd < 0 ? head.length : lineEnd + 2);
  let length: number | undefined;
  let isChunked = false;
  let options: readonly string[] = [];
  const fields: string[] = [];
  for (let index = 0; index < received.length; index += 2) {
    const name = received[index] as string;
    const value = received[index + 1] as string;
    if (name === 'content-length') {
      const own = parseLength(value);
      if (length !== undefined && length !== own) throw new HttpError(502, 'several content-length fields');
      if (length === undefined) fields.push(name, value);
      length = own;
    } else if (!endsHere.has(name)) fields.push(name, value);
    else if (name === 'connection') options = connectionOptions(value);
    else if (name === 'transfer-encoding') {
      if (isChunked || value.toLowerCase() !== 'chunked') throw new HttpError(502, 'unknown transfer-encoding');
      isChunked = true;
    }
  }
  if (isChunked && length !== undefined) throw new HttpError(502, 'both content-length and transfer-encoding');
  const hasNoBody = method === 'HEAD' || status === 204 || status === 304 || status < 200;
  const framing = isChunked ? 'chunked' : (length ?? 'until-close');
  return {
    status,
    fields: options.length > 0 ? withoutOptions(fields, options) : fields,
    body: hasNoBody ? 0 : framing,
    isPersistent:
      (line[1] === '1' ? !options.includes('close') : options.includes('keep-alive')) &&
      (hasNoBody || framing !== 'until-close'),
  };
}

function withoutOptions(fields: string[], options: readonly string[]): string[] {
  return fields.filter((_, index) => !options.includes(fields[index - (index % 2)] as string));
}
