import { type X509Certificate } from 'node:crypto';
import { type IncomingMessage } from 'node:http';
import { type TLSSocket } from 'node:tls';
import { Inject, Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { type UserInfo } from '#kinds';
import { type Clock, RecentValues, unauthorized } from '#machinery';
import { identityOf } from '#pki';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { CLOCK, CONFIG, LOGGER } from '../../core/tokens';
import { BootstrapTokenAuthenticator } from './bootstrap-tokens';
import type * as jwt from './jwt';
import { SecretTokenAuthenticator } from './secret-tokens';
import { ServiceAccountTokenAuthenticator } from './service-account-tokens';
import { StaticTokenAuthenticator } from './static-tokens';
import { type AcceptedToken, digestOf, type TokenAuthenticator } from './token-authenticator';

export const anonymous: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] };

/** Tokens whose signature need not be checked again. Each takes about 2 KB. */
const rememberedTokens = 16_384;

interface CertifiedUser {
  readonly user: UserInfo;
  readonly expiresAt: number;
}

/** Authenticates HTTP requests by client certificate or bearer token. Requests without credentials are anonymous. */
@Injectable()
export class Authenticator implements OnModuleInit, OnApplicationShutdown {
  private readonly byToken = new RecentValues<string, AcceptedToken>(rememberedTokens);
  private readonly byConnection = new WeakMap<TLSSocket, CertifiedUser | null>();
  private readonly tokens: TokenAuthenticator[];
  private oidc: jwt.JwtAuthentication | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly metrics: GatewayMetrics,
    staticTokens: StaticTokenAuthenticator,
    bootstrapTokens: BootstrapTokenAuthenticator,
    serviceAccountTokens: ServiceAccountTokenAuthenticator,
    secretTokens: SecretTokenAuthenticator,
  ) {
    this.tokens = [staticTokens, bootstrapTokens, serviceAccountTokens, secretTokens];
  }

  /** Rejects if the authentication configuration is invalid. */
  async onModuleInit(): Promise<void> {
    if (this.config.oidc === undefined && this.config.authenticationConfigPath === undefined) return;
    this.oidc = await loadJwt().JwtAuthentication.start(this.config, this.clock, this.logger);
    this.tokens.push(this.oidc);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.oidc?.stop();
  }

  /** Only new tokens need a promise. @throws Unauthorized for invalid credentials, or if the path needs some */
  authenticate(request: Pick<IncomingMessage, 'headers' | 'socket'>, path: string): UserInfo | Promise<UserInfo> {
    const byCertificate = this.certificateUser(request.socket as TLSSocket);
    if (byCertificate !== undefined) return byCertificate;
    const token = bearerToken(request);
    if (token !== undefined) return this.authenticateToken(token);
    if (this.oidc?.allowsAnonymous(path) ?? true) return anonymous;
    throw unauthorized();
  }

  /** Rejects with Unauthorized. */
  authenticateToken(token: string): UserInfo | Promise<UserInfo> {
    const digest = digestOf(token);
    const known = this.byToken.get(digest);
    return known?.isStillValid?.() === true ? known.user : this.verify(token, digest);
  }

  private async verify(token: string, digest: string): Promise<UserInfo> {
    for (const authenticator of this.tokens) {
      const accepted = await authenticator.authenticate(token);
      if (accepted === undefined) continue;
      const user = authenticated(accepted.user);
      this.byToken.set(digest, { ...accepted, user });
      return user;
    }
    throw unauthorized();
  }

  private certificateUser(socket: TLSSocket): UserInfo | undefined {
    if (socket.authorized !== true) return undefined;
    let certified = this.byConnection.get(socket);
    if (certified === undefined) {
      const certificate = socket.getPeerX509Certificate();
      certified = certificate === undefined ? null : userOf(certificate);
      this.byConnection.set(socket, certified);
      if (certified !== null) this.metrics.certificateUsed(certified.expiresAt);
    }
    // A connection with watches can outlast its certificate. The handshake used the system's clock, too.
    return certified !== null && Date.now() <= certified.expiresAt ? certified.user : undefined;
  }
}

function userOf({ raw, validTo }: X509Certificate): CertifiedUser {
  const { commonName, organizations } = identityOf(raw);
  return { user: authenticated({ name: commonName, groups: organizations }), expiresAt: Date.parse(validTo) };
}

/** Adds the group `system:authenticated`. */
export function authenticated(user: UserInfo): UserInfo {
  if (user.groups.includes('system:authenticated') || user.groups.includes('system:unauthenticated')) return user;
  return { ...user, groups: [...user.groups, 'system:authenticated'] };
}

/** The token from the `Authorization` header, or from the subprotocol list for WebSockets of browsers. */
export function bearerToken(request: Pick<IncomingMessage, 'headers'>): string | undefined {
  const { authorization = '' } = request.headers;
  // Fast path for the usual header, since the regular expression below is slow on long tokens.
  // Space, tab and no-break space are the only white space that an HTTP header value can contain.
  const rest = authorization.startsWith('Bearer ') ? authorization.slice('Bearer '.length) : '';
  if (rest !== '' && !rest.includes(' ') && !rest.includes('\t') && !rest.includes('\u00a0')) return rest;
  const match = /^Bearer +(\S+)\s*$/i.exec(authorization);
  if (match !== null) return match[1];
  const protocols = request.headers['sec-websocket-protocol'] ?? '';
  const encoded = /base64url\.bearer\.authorization\.k8s\.io\.([A-Za-z0-9_-]+)/.exec(protocols)?.[1];
  return encoded === undefined ? undefined : Buffer.from(encoded, 'base64url').toString('utf8');
}

/** Loads OIDC and the expression language only if they are configured. */
function loadJwt(): typeof jwt {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./jwt') as typeof jwt;
}
