import { isObject, tryParseJson } from '#machinery';

// The part of the NATS client protocol that a subscriber needs: https://docs.nats.io/reference/reference-protocols/nats-protocol

export type NatsCommand =
  | { readonly name: 'CONNECT'; readonly jwt: string; readonly signature: string; readonly isVerbose: boolean }
  | { readonly name: 'SUB'; readonly pattern: string; readonly queue: string | undefined; readonly id: string }
  /** With `after`, the subscription ends when it has had so many messages. */
  | { readonly name: 'UNSUB'; readonly id: string; readonly after: number }
  | { readonly name: 'PUB'; readonly subject: string }
  | { readonly name: 'PING' | 'PONG' };

/** Ends a connection. Clients recognize the texts that `nats-server` uses. */
export class NatsProtocolError extends Error {
  override readonly name = 'NatsProtocolError';
}

/** The longest line is CONNECT, whose token has the user's groups and subjects. */
const maximumLineLength = 64 << 10;
const maximumTokenLength = 512;
const maximumPayload = 4 << 20;
const lineEnd = '\r\n';

/** Yields the commands of a client, however its bytes are divided. Payloads are dropped. @throws NatsProtocolError */
export async function* readCommands(chunks: AsyncIterable<Buffer>): AsyncGenerator<NatsCommand> {
  let text = '';
  let bytesToSkip = 0;
  for await (const chunk of chunks) {
    // One character for each byte, since the protocol counts bytes.
    text += chunk.toString('latin1');
    for (;;) {
      const skipped = Math.min(bytesToSkip, text.length);
      text = text.slice(skipped);
      bytesToSkip -= skipped;
      const end = text.indexOf('\n');
      if ((end < 0 ? text.length : end) > maximumLineLength)
        throw new NatsProtocolError('maximum control line exceeded');
      if (end < 0) break;
      const line = text.slice(0, end).trim();
      text = text.slice(end + 1);
      const command = parseCommand(line);
      if (command.name === 'PUB') bytesToSkip = payloadLength(line) + lineEnd.length;
      yield command;
    }
  }
}

function parseCommand(line: string): NatsCommand {
  const [operation = '', ...words] = line.split(/[ \t]+/);
  const name = operation.toUpperCase();
  if (name === 'CONNECT') return parseConnect(line.slice(name.length));
  if (name === 'PING' || name === 'PONG') return { name };
  const [first, second, third] = words;
  if (first !== undefined && words.length <= 4 && words.every(isToken)) {
    if (name === 'PUB' || name === 'HPUB') return { name: 'PUB', subject: first };
    if (name === 'UNSUB' && /^\d*$/.test(second ?? '')) return { name, id: first, after: Number(second ?? 0) };
    if (name === 'SUB' && second !== undefined)
      return { name, pattern: first, queue: third === undefined ? undefined : second, id: third ?? second };
  }
  throw new NatsProtocolError('Unknown Protocol Operation');
}

/** Subjects and IDs are sent back to the client, so they must not have control characters. */
function isToken(word: string): boolean {
  return word.length <= maximumTokenLength && /^[!-~]+$/.test(word);
}

function parseConnect(json: string): NatsCommand {
  const options = tryParseJson(json);
  if (!isObject(options)) throw new NatsProtocolError('Parser Error');
  const { jwt, sig, verbose } = options;
  if (typeof jwt !== 'string' || typeof sig !== 'string') throw new NatsProtocolError('Authorization Violation');
  return { name: 'CONNECT', jwt, signature: sig, isVerbose: verbose === true };
}

function payloadLength(line: string): number {
  const length = /[ \t](\d+)$/.exec(line)?.[1];
  if (length === undefined) throw new NatsProtocolError('Parser Error');
  if (Number(length) > maximumPayload) throw new NatsProtocolError('Maximum Payload Violation');
  return Number(length);
}

/** The server's greeting. The client signs the nonce. */
export function formatInfo(nonce: string, isWebSocket: boolean): string {
  const info = {
    server_id: 'nestor',
    server_name: 'nestor',
    // Clients enable features by this version. It is the first with tokens that are bound to a key.
    version: '2.0.0',
    proto: 1,
    max_payload: maximumPayload,
    auth_required: true,
    // A WebSocket has TLS already. With this flag its client would start a second handshake inside it.
    tls_required: !isWebSocket,
    nonce,
  };
  return `INFO ${JSON.stringify(info)}${lineEnd}`;
}

export function formatError(text: string): string {
  return `-ERR '${text}'${lineEnd}`;
}

/** The parts of a message, so that subscribers can share the payload. */
export function formatMessage(subject: string, id: string, payload: Buffer): readonly (string | Buffer)[] {
  return [`MSG ${subject} ${id} ${payload.length}${lineEnd}`, payload, lineEnd];
}
