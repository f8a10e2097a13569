import { isIP } from 'node:net';
import { canonicalAddress } from '../../table/networks';

const textSignature = Buffer.from('PROXY ');
const binarySignature = Buffer.from('\r\n\r\n\0\r\nQUIT\n');
const maximumTextBytes = 107;
/** The limit of nginx. The extensions that clouds add have about a hundred bytes. */
const maximumBinaryBytes = 4096;
const fixedBytes = 16;
const commands = { local: 0x20, proxy: 0x21 };
/** The size of an address, by the code for TCP over IPv4 and for TCP over IPv6. */
const addressSizes: Readonly<Record<number, number>> = { 0x11: 4, 0x21: 16 };

/** The connection that a load balancer has accepted. */
export interface ProxiedClient {
  readonly clientAddress: string;
  /** The port that the client connected to. */
  readonly port: number;
}

/** `length` is 0 if the connection has no header. `client` is absent if the load balancer speaks for itself, as in health checks. */
type ProxyHeader = 'incomplete' | 'invalid' | { readonly length: number; readonly client?: ProxiedClient };

/** Reads version 1 or 2 of HAProxy's PROXY protocol from the first bytes of a connection. Extensions are skipped. */
export function readProxyHeader(received: Buffer): ProxyHeader {
  const mayStartWith = (signature: Buffer): boolean =>
    received.subarray(0, signature.length).equals(signature.subarray(0, received.length));
  if (mayStartWith(textSignature)) return readText(received);
  return mayStartWith(binarySignature) ? readBinary(received) : { length: 0 };
}

function readText(received: Buffer): ProxyHeader {
  const end = received.subarray(0, maximumTextBytes).indexOf('\r\n');
  if (end < 0) return received.length < maximumTextBytes ? 'incomplete' : 'invalid';
  const [, protocol, source = '', destination = '', ...ports] = received.toString('latin1', 0, end).split(' ');
  if (protocol === 'UNKNOWN') return { length: end + 2 };
  const clientAddress = canonicalAddress(source);
  const isValid =
    clientAddress !== undefined &&
    [source, destination].every((address) => protocol === `TCP${isIP(address)}`) &&
    ports.length === 2 &&
    ports.every((port) => /^\d{1,5}$/.test(port) && Number(port) <= 65_535);
  return isValid ? { length: end + 2, client: { clientAddress, port: Number(ports[1]) } } : 'invalid';
}

function readBinary(received: Buffer): ProxyHeader {
  if (received.length < fixedBytes) return 'incomplete';
  const command = received.readUInt8(12);
  const size = addressSizes[received.readUInt8(13)];
  const length = fixedBytes + received.readUInt16BE(14);
  if ((command !== commands.local && command !== commands.proxy) || length > maximumBinaryBytes) return 'invalid';
  if (received.length < length) return 'incomplete';
  if (command === commands.local || size === undefined) return { length };
  // The addresses of the source and the destination come first, and then their ports.
  const body = received.subarray(fixedBytes, length);
  if (body.length < 2 * size + 4) return 'invalid';
  const source = body.subarray(0, size);
  const text = size === 4 ? source.join('.') : source.toString('hex').replace(/.{4}(?!$)/g, '$&:');
  return { length, client: { clientAddress: canonicalAddress(text)!, port: body.readUInt16BE(2 * size + 2) } };
}
