import { type IncomingMessage, STATUS_CODES } from 'node:http';
import { type Duplex } from 'node:stream';
import { badRequest } from '#machinery';

/** SPDY frames in WebSocket messages (KEP-4006), the port-forward protocol of clients and agents. */
export const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io';
/** The remote command protocol of agents. */
export const agentProtocol = 'v5.channel.k8s.io';

/**
 * Remote command protocols over WebSocket. The first supports half-closed streams (KEP-4006); '' means that the client
 * names none.
 */
const webSocketCommands = [
  agentProtocol,
  'v4.channel.k8s.io',
  'v4.base64.channel.k8s.io',
  'channel.k8s.io',
  'base64.channel.k8s.io',
  '',
] as const;
const spdyCommands = ['v4.channel.k8s.io', 'v3.channel.k8s.io', 'v2.channel.k8s.io', 'channel.k8s.io'] as const;
const webSocketPortForwards = [tunnelProtocol, 'v4.channel.k8s.io', 'v4.base64.channel.k8s.io', ''] as const;
const spdyPortForwards = ['portforward.k8s.io'] as const;

/** An upgrade request and its connection. */
export interface Upgrade {
  readonly incoming: IncomingMessage;
  readonly client: Duplex;
  /** Data received after the request. */
  readonly head: Buffer;
}

/** The negotiated protocol. */
export interface Negotiated {
  readonly transport: 'websocket' | 'spdy';
  readonly protocol: string;
}

export function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** @throws BadRequest if the server supports none of the client's protocols */
export function negotiate(incoming: IncomingMessage, subresource: string): Negotiated {
  const isPortForward = subresource === 'portforward';
  if (isWebSocket(incoming)) {
    const known: readonly string[] = isPortForward ? webSocketPortForwards : webSocketCommands;
    return { transport: 'websocket', protocol: choose(offeredProtocols(incoming), known) };
  }
  if (incoming.headers.upgrade?.toLowerCase() !== 'spdy/3.1') throw badRequest('Upgrade request required');
  const offered = listed(String(incoming.headers['x-stream-protocol-version'] ?? ''));
  return { transport: 'spdy', protocol: choose(offered, isPortForward ? spdyPortForwards : spdyCommands) };
}

/** Prefers the agents' protocol, which needs no translation, then the client's order. */
function choose(offered: readonly string[], known: readonly string[]): string {
  const chosen = offered.includes(agentProtocol) && known.includes(agentProtocol) ? agentProtocol : undefined;
  const protocol = chosen ?? offered.find((name) => known.includes(name));
  if (protocol !== undefined) return protocol;
  throw badRequest(
    `unable to upgrade: unable to negotiate protocol: client supports [${offered.join(' ')}], server accepts [${known.join(' ')}]`,
  );
}

/** Subprotocols that a WebSocket client offers; '' if it names none. */
export function offeredProtocols({ headers }: IncomingMessage): readonly string[] {
  return listed(headers['sec-websocket-protocol'] ?? '');
}

/** The headers that negotiate a stream with a kubelet. It must not get credentials, such as a browser's token among the subprotocols. */
export function handshakeHeaders(message: IncomingMessage): Record<string, string> {
  const negotiates = /^(upgrade|x-stream-protocol-version|sec-websocket-(key|accept|version))$/;
  const names = Object.keys(message.headers).filter((name) => negotiates.test(name));
  const protocols = offeredProtocols(message).filter((name) => name.endsWith('channel.k8s.io'));
  return {
    ...Object.fromEntries(names.map((name) => [name, String(message.headers[name])])),
    ...(protocols.length === 0 ? {} : { 'sec-websocket-protocol': protocols.join(', ') }),
  };
}

function listed(header: string): string[] {
  return header.split(',').map((name) => name.trim());
}

/** The response 101, which switches the connection to another protocol. */
export function switchingProtocols(headers: Readonly<Record<string, string>>): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  return ['HTTP/1.1 101 Switching Protocols', 'Connection: Upgrade', ...lines, '\r\n'].join('\r\n');
}

/** The raw HTTP error response that refuses a protocol upgrade, instead of 101 Switching Protocols. */
export function refusal(code: number, body: object): string {
  const text = `${JSON.stringify(body)}\n`;
  return [
    `HTTP/1.1 ${code} ${STATUS_CODES[code] ?? ''}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(text)}`,
    'Connection: close',
    `\r\n${text}`,
  ].join('\r\n');
}
