import { posix } from 'node:path';
import {
  type ApiError,
  badRequest,
  DecodeError,
  decodeValue,
  goQuote,
  JsonSyntaxError,
  parseJson,
  type JsonValue,
  type StructSchema,
} from '#machinery';
import { keyBytes, keyText } from '../../core/cache/keys';

/** Position in a paged list. The format is upstream's: base64url of `{"v":"meta.k8s.io/v1","rv":…,"start":…}`. */
export interface ContinueToken {
  /** Revision of the list; negative for the latest one. */
  readonly revision: number;
  /** First key of the next page, relative to the list's key prefix. */
  readonly start: string;
}

const version = 'meta.k8s.io/v1';

export function encodeContinue({ revision, start }: ContinueToken): string {
  return Buffer.from(JSON.stringify({ v: version, rv: revision, start: keyText(start) })).toString('base64url');
}

/** The fields as upstream decodes them, so that tokens with fields of other types are rejected with its text. */
const schema: StructSchema = {
  type: 'struct',
  name: 'storage.continueToken',
  description: '',
  fields: {
    v: { schema: { type: 'string' }, description: '' },
    rv: { schema: { type: 'integer', format: 'int64' }, description: '' },
    start: { schema: { type: 'string' }, description: '' },
  },
};

/** @throws BadRequest with upstream's text. */
export function decodeContinue(token: string): ContinueToken {
  const illegal = token.search(/[^A-Za-z0-9_-]/);
  if (illegal >= 0) throw invalidKey(`illegal base64 data at input byte ${illegal}`);
  const { v = '', rv = 0, start = '' } = fieldsOf(Buffer.from(token, 'base64url'));
  if (v !== version) throw invalidKey(`server does not recognize this encoded version ${goQuote(v)}`);
  const revision = Number(rv);
  if (revision === 0) throw invalidKey(`incorrect encoded start resourceVersion (version ${version})`);
  if (start === '') throw invalidKey(`encoded start key empty (version ${version})`);
  // The key must not lead out of the list's prefix.
  const key = start.startsWith('/') ? start : `/${start}`;
  if (posix.resolve(key) !== key) throw invalidKey(start);
  return { revision, start: keyBytes(key.slice(1)) };
}

function fieldsOf(data: Buffer): { v?: string; rv?: number | bigint; start?: string } {
  let value: JsonValue;
  const [first = 0] = data;
  if (first >= 0x80) {
    // Decoded as UTF-8, the byte that Go shows in its message would be lost.
    const quoted = goQuote(String.fromCharCode(first)).slice(1, -1);
    throw invalidKey(`invalid character '${quoted}' looking for beginning of value`);
  }
  try {
    ({ value } = parseJson(data.toString('utf8')));
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw invalidKey(error.message);
    throw error;
  }
  try {
    return (decodeValue(value, schema).value ?? {}) as ReturnType<typeof fieldsOf>;
  } catch (error) {
    if (error instanceof DecodeError) throw invalidKey(error.message);
    throw error;
  }
}

function invalidKey(cause: string): ApiError {
  return badRequest(`invalid continue token: continue key is not valid: ${cause}`);
}
