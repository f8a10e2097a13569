import { constants } from 'node:crypto';
import { type Socket } from 'node:net';
import { createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { type Certificate, type ClientCa } from '../table/routing-table';
import { Certificates } from './certificates';

const handshakeMs = 10_000;
const minVersion = 'TLSv1.2';

export interface TerminatorOptions {
  /** Those that clients can choose from (ALPN). Default: clients are not told any. */
  readonly protocols?: readonly string[];
  /** What clients have to present, as in `ClientAuthentication`. */
  readonly caBundlePem?: string;
  /** In place of `caBundlePem`: clients are asked for a certificate of this CA, and the handshake succeeds without one. */
  readonly clientCa?: ClientCa;
  readonly onConnection: (socket: TLSSocket) => void;
}

/**
 * Ends TLS for connections whose server name is already known. Clients that ask for a name, and those that do not, have servers of their own: the
 * certificate of `SNICallback` is used in addition to the certificate of the server, and OpenSSL would choose the one whose type of key the client prefers.
 */
export class TlsTerminator {
  private readonly named: Server;
  private readonly nameless: Server;
  private certificates: Certificates;
  private readonly context: SecureContextOptions;
  private default: Certificate | undefined;

  constructor(options: TerminatorOptions) {
    const { caBundlePem, clientCa, protocols } = options;
    // Without a CA OpenSSL checks nothing. A failed check would end some connections, although their certificates are optional.
    const trust = { ca: clientCa?.pem ?? (caBundlePem || undefined), crl: clientCa?.crlPem };
    this.certificates = new Certificates([], trust);
    // A resumed session has no certificate chain, whose length routes may limit.
    this.context = { minVersion, ...trust, secureOptions: clientCa && constants.SSL_OP_NO_TICKET };
    const common = {
      ...this.context,
      handshakeTimeout: handshakeMs,
      ...(protocols === undefined ? {} : { ALPNProtocols: [...protocols] }),
      requestCert: caBundlePem !== undefined || clientCa !== undefined,
      rejectUnauthorized: Boolean(caBundlePem),
    };
    this.nameless = createServer(common);
    this.named = createServer({ ...common, SNICallback: (name, done) => done(null, this.certificates.find(name)) });
    for (const server of [this.nameless, this.named]) {
      server.on('secureConnection', options.onConnection);
      // Clients that do not finish the handshake.
      server.on('tlsClientError', (_error, socket: TLSSocket) => socket.destroy());
    }
  }

  apply(certificates: readonly Certificate[]): void {
    this.certificates = this.certificates.next(certificates);
    const found = certificates.find(({ hosts }) => hosts.includes('*'));
    if (found === undefined || found.certificatePem === this.default?.certificatePem) return;
    this.default = found;
    const { certificatePem: cert, keyPem: key } = found;
    this.nameless.setSecureContext({ ...this.context, cert, key });
  }

  /** @param received the first bytes of the connection, which have the name that the client asks for, if any */
  accept(serverName: string | undefined, socket: Socket, received: Buffer): void {
    socket.unshift(received);
    // Otherwise the socket stays open when a client leaves without ending TLS, since only the TLS socket is read.
    socket.allowHalfOpen = false;
    (serverName === undefined ? this.nameless : this.named).emit('connection', socket);
  }
}
