import type * as OpenId from 'openid-client';
import { type OidcIssuer, SKEW_SECONDS, TIMEOUT_MS } from './oidc-issuer';

export interface OidcClientOptions {
  readonly issuer: OidcIssuer;
  readonly clientId: string;
  /** Absent for public clients. */
  readonly clientSecret?: string;
  /** `openid` is always among them. */
  readonly scopes: readonly string[];
}

/** What the client must remember until the browser returns. */
export interface AuthorizationRequest {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

export interface OidcTokens {
  readonly idToken: string;
  readonly refreshToken?: string;
  /** Milliseconds since the epoch. */
  readonly expiresAt: number;
}

/** Signs users in with the authorization code flow and PKCE (RFC 7636). Loads `openid-client` on first use. */
export class OidcClient {
  constructor(private readonly options: OidcClientOptions) {}

  /** @returns the URL for the browser */
  async begin(redirectUri: string): Promise<{ readonly url: string; readonly request: AuthorizationRequest }> {
    const { openId, config } = await this.configure();
    const { randomState, randomNonce, randomPKCECodeVerifier } = openId;
    const request = { state: randomState(), nonce: randomNonce(), verifier: randomPKCECodeVerifier() };
    // Google refuses the whole request for this scope. Other scopes may work without being listed.
    const isOffered = config.serverMetadata().scopes_supported?.includes('offline_access') ?? true;
    const wanted = this.options.scopes.filter((scope) => isOffered || scope !== 'offline_access');
    const url = openId.buildAuthorizationUrl(config, {
      redirect_uri: redirectUri,
      scope: [...new Set(['openid', ...wanted])].join(' '),
      state: request.state,
      nonce: request.nonce,
      code_challenge: await openId.calculatePKCECodeChallenge(request.verifier),
      code_challenge_method: 'S256',
    });
    return { url: url.href, request };
  }

  /**
   * @param callback the redirect URI with the query that the browser has brought
   * @throws Error if the issuer refuses, or its response is not for this request
   */
  async finish(callback: URL, { state, nonce, verifier }: AuthorizationRequest): Promise<OidcTokens> {
    const { openId, config } = await this.configure();
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    return this.verified(await openId.authorizationCodeGrant(config, callback, checks).catch(fail));
  }

  async refresh(refreshToken: string): Promise<OidcTokens> {
    const { openId, config } = await this.configure();
    // Without a new refresh token the old one stays valid.
    return { refreshToken, ...(await this.verified(await openId.refreshTokenGrant(config, refreshToken).catch(fail))) };
  }

  private async configure(): Promise<{ readonly openId: typeof OpenId; readonly config: OpenId.Configuration }> {
    const { issuer, clientId, clientSecret } = this.options;
    const openId = await import('openid-client');
    const metadata = (await issuer.metadata.get()) as OpenId.ServerMetadata;
    const authenticate = clientSecret === undefined ? openId.None() : basicAuth(clientId, clientSecret);
    const config = new openId.Configuration(
      metadata,
      clientId,
      { [openId.clockTolerance]: SKEW_SECONDS },
      authenticate,
    );
    config[openId.customFetch] = (url, request) => issuer.fetch(url, request);
    config.timeout = TIMEOUT_MS / 1000;
    return { openId, config };
  }

  /** `openid-client` checks the claims, but not the signature. */
  private async verified({ id_token: idToken, refresh_token }: OpenId.TokenEndpointResponse): Promise<OidcTokens> {
    if (idToken === undefined) throw new Error('the OIDC issuer sends no ID token');
    const { exp = 0 } = await this.options.issuer.verify(idToken, [this.options.clientId]);
    return { idToken, expiresAt: exp * 1000, ...(refresh_token === undefined ? {} : { refreshToken: refresh_token }) };
  }
}

/** `ClientSecretBasic` also escapes `-`, `_` and `.`, which fails with issuers that do not decode the credentials. */
function basicAuth(...credentials: readonly string[]): OpenId.ClientAuth {
  const value = `Basic ${btoa(credentials.map(encodeURIComponent).join(':'))}`;
  return (_server, _client, _body, headers) => headers.set('authorization', value);
}

/** Keeps only the texts of an error, because its cause may hold the tokens. */
function fail(error: Error & Partial<Pick<OpenId.ResponseBodyError, 'error' | 'error_description'>>): never {
  const refusal = error.error_description ?? error.error;
  if (refusal !== undefined) throw new Error(`the OIDC issuer refuses: ${refusal}`);
  throw new Error(`the OIDC token request failed: ${(error.cause instanceof Error ? error.cause : error).message}`);
}
