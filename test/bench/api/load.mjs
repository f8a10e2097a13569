// Sends prepared HTTP/1.1 requests over TLS, with so little work of its own that the server is what is measured.
import tls from 'node:tls';

const headEnd = Buffer.from('\r\n\r\n');
const lastChunk = Buffer.from('\r\n0\r\n\r\n');

async function connect({ url, tls: options }) {
  const { hostname: host, port } = new URL(url);
  const socket = tls.connect({ host, port, ...options, ALPNProtocols: ['http/1.1'] });
  await new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject));
  socket.setNoDelay(true);
  return socket;
}

/** One connection: each request waits for the response to the one before. */
export class Connection {
  static async open(server) {
    return new Connection(await connect(server));
  }

  constructor(socket) {
    this.socket = socket;
    socket.on('data', (chunk) => this.take(chunk));
    socket.on('close', () => this.fail?.(new Error('the server closed the connection')));
  }

  /** Resolves with the status code when the response is complete. */
  send(bytes) {
    return new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.fail = reject;
      this.received = Buffer.alloc(0);
      this.head = undefined;
      this.socket.write(bytes);
    });
  }

  take(chunk) {
    if (this.head === undefined) {
      this.received = this.received.length === 0 ? chunk : Buffer.concat([this.received, chunk]);
      const end = this.received.indexOf(headEnd);
      if (end < 0) return;
      this.head = this.received.latin1Slice(0, end);
      const length = /content-length: (\d+)/i.exec(this.head)?.[1];
      this.missing = length && end + headEnd.length + Number(length) - this.received.length;
    } else if (this.missing !== undefined) {
      this.missing -= chunk.length;
    } else {
      // Only the end is of interest.
      this.received = Buffer.concat([this.received.subarray(-lastChunk.length), chunk]);
    }
    const isComplete =
      this.missing === undefined ? this.received.subarray(-lastChunk.length).equals(lastChunk) : !this.missing;
    if (!isComplete) return;
    this.isEnding = /connection: close/i.test(this.head);
    this.resolve(Number(this.head.slice(9, 12)));
  }
}

/**
 * Sends a GET request whose response does not end. Resolves with the socket when the response begins.
 * @param onLine called with each line: the head, the framing of chunks, and the content
 */
export async function openStream(server, path, onLine) {
  const socket = await connect(server);
  let rest = '';
  const response = new Promise((resolve, reject) => {
    socket.once('data', resolve).once('close', () => reject(new Error('the server closed the connection')));
  });
  socket.on('data', (chunk) => {
    const lines = (rest + chunk.latin1Slice()).split('\n');
    rest = lines.pop();
    for (const line of lines) onLine(line);
  });
  socket.write(request(server, 'GET', path));
  const head = await response;
  if (!/^HTTP\/1.1 200 /.test(head.latin1Slice(0, 16))) throw new Error(`response ${head.latin1Slice(9, 12)}`);
  return socket;
}

/** The bytes of a request. */
export function request({ headers }, method, path, body, accept = 'application/json') {
  const content = body === undefined ? '' : JSON.stringify(body);
  const lines = Object.entries({
    host: 'localhost',
    accept,
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(content),
    ...headers,
  }).map((header) => header.join(': '));
  return Buffer.from(`${method} ${path} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n${content}`);
}

/**
 * Sends `count` requests over several connections.
 * @returns requests per second
 * @throws if a response is not a success
 */
export async function requestsPerSecond(server, count, connections, bytesAt) {
  const opened = await Promise.all(Array.from({ length: connections }, () => Connection.open(server)));
  let next = 0;
  const start = performance.now();
  await Promise.all(
    opened.map(async (first) => {
      let connection = first;
      while (next < count) {
        const status = await connection.send(bytesAt(next++));
        if (status >= 300) throw new Error(`response ${status}`);
        if (connection.isEnding) connection = await Connection.open(server);
      }
      connection.socket.destroy();
    }),
  );
  return (count * 1000) / (performance.now() - start);
}
