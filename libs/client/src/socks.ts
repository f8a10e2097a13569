import { connect, type Socket } from 'node:net';
import { unescape } from 'node:querystring';

const VERSION = 5;
const CONNECT = 1;
const methods = { none: 0, password: 2 };
const addressTypes = { ipv4: 1, name: 3, ipv6: 4 };

const withLength = (text: string): number[] => [Buffer.byteLength(text), ...Buffer.from(text)];
const withoutBrackets = (hostname: string): string => hostname.replace(/^\[|]$/g, '');

/** SOCKS5 (RFC 1928, RFC 1929), as `ssh -D` offers it, for protocols in which the client speaks first. The proxy resolves the name. */
export async function connectThroughSocks(
  proxy: URL,
  hostname: string,
  port: number,
  signal: AbortSignal,
): Promise<Socket> {
  const socket = connect({ host: withoutBrackets(proxy.hostname), port: Number(proxy.port || 1080), signal });
  const chunks = socket.iterator({ destroyOnReturn: false }) as AsyncGenerator<Buffer, void>;
  const received: number[] = [];
  const read = async (count: number): Promise<number[]> => {
    while (received.length < count) {
      const chunk = await chunks.next();
      if (chunk.done) throw new Error('it closed the connection');
      received.push(...chunk.value);
    }
    return received.splice(0, count);
  };
  /** Resolves with the status, which is the second byte of each reply. */
  const ask = async (...request: number[]): Promise<number | undefined> => {
    socket.write(Buffer.from(request));
    return (await read(2))[1];
  };
  try {
    const offered = proxy.username === '' ? [methods.none] : [methods.none, methods.password];
    const method = await ask(VERSION, offered.length, ...offered);
    const login = [proxy.username, proxy.password].flatMap((text) => withLength(unescape(text)));
    const isAccepted = method === methods.password ? (await ask(1, ...login)) === 0 : method === methods.none;
    if (!isAccepted) throw new Error('it refuses the login');
    const status = await ask(
      VERSION,
      CONNECT,
      0,
      addressTypes.name,
      ...withLength(withoutBrackets(hostname)),
      port >> 8,
      port & 255,
    );
    if (status !== 0) throw new Error(`SOCKS status ${status}`);
    // The rest of the reply is the proxy's own address and port.
    const [, type] = await read(2);
    const [length = 0] = type === addressTypes.name ? await read(1) : [type === addressTypes.ipv4 ? 4 : 16];
    await read(length + 2);
    await chunks.return();
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
