import { type BeforeApplicationShutdown, Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type AuthorizationRequest, OidcClient, OidcIssuer, type OidcTokens } from '#oidc';
import { type Credentials, type TokenCredentials } from '../cluster/credentials';
import { type DashboardConfig } from '../config';

/** A token is renewed before requests with it could fail. */
const MARGIN_MS = 30_000;

/** The users of an OpenID Connect issuer, which the API servers must know, too. */
@Injectable()
export class OidcService implements BeforeApplicationShutdown {
  private readonly issuer: OidcIssuer | undefined;
  private readonly client: OidcClient | undefined;

  constructor(
    @InjectConfig() { oidc }: Pick<DashboardConfig, 'oidc'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    if (oidc === undefined) return;
    const { clock } = dependencies;
    this.issuer = new OidcIssuer({ url: oidc.issuerUrl, caPem: oidc.caPem, clock });
    this.client = new OidcClient({ ...oidc, issuer: this.issuer });
  }

  async beforeApplicationShutdown(): Promise<void> {
    await this.issuer?.close();
  }

  /** Undefined without an issuer. */
  begin(redirectUri: string): ReturnType<OidcClient['begin']> | undefined {
    return this.client?.begin(redirectUri);
  }

  async finish(callback: URL, request: AuthorizationRequest): Promise<Credentials> {
    if (this.client === undefined) throw new Error('there is no OIDC issuer');
    return credentialsOf(await this.client.finish(callback, request));
  }

  mustRenew(credentials: Credentials): boolean {
    const { renewal } = credentials as Partial<TokenCredentials>;
    return renewal !== undefined && renewal.expiresAt - MARGIN_MS < this.dependencies.clock.now();
  }

  /** Undefined if the issuer does not renew the token. */
  async renew(credentials: Credentials): Promise<Credentials | undefined> {
    const { refreshToken } = (credentials as Partial<TokenCredentials>).renewal ?? {};
    if (refreshToken === undefined || this.client === undefined) return undefined;
    try {
      return credentialsOf(await this.client.refresh(refreshToken));
    } catch (error) {
      this.dependencies.logger.warn({ err: error }, 'cannot renew the token of a session');
      return undefined;
    }
  }
}

function credentialsOf({ idToken, ...renewal }: OidcTokens): Credentials {
  return { token: idToken, renewal };
}
