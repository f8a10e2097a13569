import { type IncomingMessage } from 'node:http';
import { type TLSSocket } from 'node:tls';
import { type UserInfo } from '#kinds';
import { unauthorized } from '#machinery';
import { identityOf } from '#pki';

/** Authenticates tokens of one type. */
export interface TokenAuthenticator {
  /**
   * @returns undefined if the token is of another type
   * @throws Unauthorized if the token is invalid or has expired
   */
  authenticate(token: string): Promise<UserInfo | undefined>;
}

export const anonymous: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] };

/** Authenticates HTTP requests by client certificate or bearer token. Requests without credentials are anonymous. */
export class Authenticator {
  private readonly byConnection = new WeakMap<TLSSocket, UserInfo | null>();

  constructor(
    private readonly tokens: readonly TokenAuthenticator[],
    /** Called once for each connection, with the expiry of its client certificate in milliseconds since the epoch. */
    private readonly onCertificate: (validTo: number) => void = () => undefined,
    private readonly allowsAnonymous: (path: string) => boolean = () => true,
  ) {}

  /** Only tokens need a promise. @throws Unauthorized for invalid credentials, or if the path needs some */
  authenticate(request: IncomingMessage, path: string): UserInfo | Promise<UserInfo> {
    const byCertificate = this.certificateUser(request.socket as TLSSocket);
    if (byCertificate !== undefined) return byCertificate;
    const token = bearerToken(request);
    if (token !== undefined) return this.authenticateToken(token);
    if (this.allowsAnonymous(path)) return anonymous;
    throw unauthorized();
  }

  /** @throws Unauthorized */
  async authenticateToken(token: string): Promise<UserInfo> {
    for (const authenticator of this.tokens) {
      const user = await authenticator.authenticate(token);
      if (user !== undefined) return authenticated(user);
    }
    throw unauthorized();
  }

  private certificateUser(socket: TLSSocket): UserInfo | undefined {
    if (socket.authorized !== true) return undefined;
    let user = this.byConnection.get(socket);
    if (user === undefined) {
      const certificate = socket.getPeerX509Certificate();
      user = certificate === undefined ? null : userOf(certificate.raw);
      this.byConnection.set(socket, user);
      if (certificate !== undefined) this.onCertificate(Date.parse(certificate.validTo));
    }
    return user ?? undefined;
  }
}

function userOf(certificate: Buffer): UserInfo {
  const { commonName, organizations } = identityOf(certificate);
  return authenticated({ name: commonName, groups: organizations });
}

/** Adds the group `system:authenticated`. */
export function authenticated(user: UserInfo): UserInfo {
  if (user.groups.includes('system:authenticated') || user.groups.includes('system:unauthenticated')) return user;
  return { ...user, groups: [...user.groups, 'system:authenticated'] };
}

/** The token from the `Authorization` header, or from the subprotocol list for WebSockets of browsers. */
function bearerToken(request: IncomingMessage): string | undefined {
  const match = /^Bearer +(\S+)\s*$/i.exec(request.headers.authorization ?? '');
  if (match !== null) return match[1];
  const protocols = request.headers['sec-websocket-protocol'] ?? '';
  const encoded = /base64url\.bearer\.authorization\.k8s\.io\.([A-Za-z0-9_-]+)/.exec(protocols)?.[1];
  return encoded === undefined ? undefined : Buffer.from(encoded, 'base64url').toString('utf8');
}
