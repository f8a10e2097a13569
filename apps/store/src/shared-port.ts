import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { type StoreServerConfig } from './config';

export interface SharedPortOptions {
  /** PEM texts; undefined: no TLS. */
  readonly tls?: StoreServerConfig['tls'];
  /** Takes ownership of the socket. */
  onHttp2(socket: net.Socket): void;
  onHttp1(socket: net.Socket): void;
  /** Reports a client whose valid certificate has none of the `allowedNames`. @param names its common names */
  onRefused(names: readonly string[]): void;
}

/** The connection preface of HTTP/2 (RFC 9113, section 3.4). No HTTP/1.1 request begins like this. */
const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\n');
/** A client that has sent nothing for so long is disconnected. */
const FIRST_BYTES_MS = 10_000;

/**
 * Serves gRPC and HTTP/1.1 on one port, as etcd does. With TLS, ALPN selects the protocol; without TLS, the first bytes do.
 * Afterwards the protocol's server reads from the socket directly.
 */
export class SharedPort {
  private readonly server: net.Server;
  private readonly sockets = new Set<net.Socket>();
  private removeRenewalListener: (() => void) | undefined;

  constructor(private readonly options: SharedPortOptions) {
    this.server = options.tls === undefined ? this.plain() : this.secure(options.tls);
    // With TLS this is the TCP connection, so that `destroy` also closes connections in their handshake.
    this.server.on('connection', (socket: net.Socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
  }

  /** @returns the port. Rejects if it is in use. */
  async listen(host: string, port: number): Promise<number> {
    this.server.listen({ host, port });
    await once(this.server, 'listening');
    return (this.server.address() as net.AddressInfo).port;
  }

  /** Stops accepting connections. Open ones stay open. */
  close(): void {
    this.removeRenewalListener?.();
    this.server.close();
  }

  /** Closes all connections, and resolves when they are closed. */
  async destroy(): Promise<void> {
    const open = [...this.sockets].filter((socket) => !socket.closed);
    await Promise.all(open.map((socket) => once(socket.destroy(), 'close')));
  }

  private secure({
    certificatePem,
    keyPem,
    onRenewed,
    clientCaPem,
    allowedNames,
  }: NonNullable<SharedPortOptions['tls']>): net.Server {
    const server = tls.createServer({
      cert: certificatePem,
      key: keyPem,
      ca: clientCaPem,
      requestCert: clientCaPem !== undefined,
      rejectUnauthorized: clientCaPem !== undefined,
      ALPNProtocols: ['h2', 'http/1.1'],
      noDelay: true,
    });
    this.removeRenewalListener = onRenewed?.((pair) =>
      server.setSecureContext({ cert: pair.certificatePem, key: pair.keyPem, ca: clientCaPem }),
    );
    server.on('secureConnection', (socket) => {
      if (allowedNames !== undefined && !namesOf(socket).some((name) => allowedNames.includes(name))) {
        this.options.onRefused(namesOf(socket));
        socket.destroy();
        return;
      }
      if (socket.alpnProtocol === 'h2') this.options.onHttp2(socket);
      else this.options.onHttp1(socket);
    });
    // A failed handshake is the client's error, and needs no log entry.
    server.on('tlsClientError', (_error, socket) => socket.destroy());
    return server;
  }

  private plain(): net.Server {
    return net.createServer({ noDelay: true }, (socket) => {
      const onError = (): void => undefined;
      const onTimeout = (): void => void socket.destroy();
      let bytes = Buffer.alloc(0);
      const onReadable = (): void => {
        // Without a size, `read` would return only the first buffered chunk.
        const chunk = socket.read(socket.readableLength) as Buffer | null;
        if (chunk === null) return;
        bytes = Buffer.concat([bytes, chunk]);
        const known = Math.min(bytes.length, PREFACE.length);
        const mayBeHttp2 = bytes.subarray(0, known).equals(PREFACE.subarray(0, known));
        // The preface may still be incomplete.
        if (mayBeHttp2 && known < PREFACE.length) return;
        // Not earlier: `unshift` emits `readable` again, so the event loop would never get to the next chunk.
        socket.unshift(bytes);
        socket.off('readable', onReadable);
        socket.off('timeout', onTimeout);
        socket.setTimeout(0);
        if (mayBeHttp2) this.options.onHttp2(socket);
        else this.options.onHttp1(socket);
        socket.off('error', onError);
      };
      socket.on('error', onError);
      socket.on('timeout', onTimeout);
      socket.setTimeout(FIRST_BYTES_MS);
      socket.on('readable', onReadable);
    });
  }
}

function namesOf(socket: tls.TLSSocket): readonly string[] {
  // The types omit that the subject is undefined without a certificate.
  const subject = socket.getPeerCertificate().subject as tls.Certificate | undefined;
  return [subject?.CN ?? []].flat();
}
