/** Encodes a text so that Node.js sends it in an HTTP header as UTF-8, as Go does. Node.js writes header values as Latin-1. */
export function utf8HeaderValue(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/** Headers that describe a single connection, in requests and responses alike (RFC 9113, section 8.2.2). */
export const connectionFields: readonly string[] = [
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
];
