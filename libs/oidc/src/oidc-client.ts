import { createHash, randomBytes } from 'node:crypto';
import { type IdTokenClaims, type OidcIssuer } from './oidc-issuer';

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

/** Signs users in with the authorization code flow and PKCE (RFC 7636). */
export class OidcClient {
  constructor(private readonly options: OidcClientOptions) {}

  /** @returns the URL for the browser */
  async begin(redirectUri: string): Promise<{ readonly url: string; readonly request: AuthorizationRequest }> {
    const { issuer, clientId, scopes } = this.options;
    const request = { state: random(), nonce: random(), verifier: random() };
    const url = new URL(await issuer.endpoint('authorization_endpoint'));
    // Google refuses the whole request for this scope. Other scopes may work without being listed.
    const isOffered = await issuer.offersScope('offline_access');
    const wanted = scopes.filter((scope) => isOffered || scope !== 'offline_access');
    const parameters = {
      response_type: 'code',
      client_id: clientId,
      redirect_uri: redirectUri,
      scope: [...new Set(['openid', ...wanted])].join(' '),
      state: request.state,
      nonce: request.nonce,
      code_challenge: createHash('sha256').update(request.verifier).digest('base64url'),
      code_challenge_method: 'S256',
    };
    for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
    return { url: url.href, request };
  }

  /** Exchanges the code that the browser has brought. @throws Error if the issuer refuses, or its token is not for this request */
  async finish(code: string, redirectUri: string, { verifier, nonce }: AuthorizationRequest): Promise<OidcTokens> {
    const form = { grant_type: 'authorization_code', code, redirect_uri: redirectUri, code_verifier: verifier };
    const { claims, tokens } = await this.request(form);
    if (claims['nonce'] !== nonce) throw new Error('the ID token is for another request');
    return tokens;
  }

  async refresh(refreshToken: string): Promise<OidcTokens> {
    const { tokens } = await this.request({ grant_type: 'refresh_token', refresh_token: refreshToken });
    // Without a new refresh token the old one stays valid.
    return { refreshToken, ...tokens };
  }

  private async request(
    form: Readonly<Record<string, string>>,
  ): Promise<{ readonly claims: IdTokenClaims; readonly tokens: OidcTokens }> {
    const { issuer, clientId, clientSecret } = this.options;
    const tokenEndpoint = await issuer.endpoint('token_endpoint');
    const encoded = [clientId, clientSecret ?? ''].map(encodeURIComponent).join(':');
    const authorization = `Basic ${Buffer.from(encoded).toString('base64')}`;
    const answer = await issuer.post(
      tokenEndpoint,
      clientSecret === undefined ? { ...form, client_id: clientId } : form,
      clientSecret === undefined ? {} : { authorization },
    );
    const { id_token: idToken, refresh_token: refreshToken } = answer;
    if (typeof idToken !== 'string') throw new Error('the OIDC issuer sends no ID token');
    const claims = await issuer.verify(idToken, [clientId]);
    const expiresAt = (claims.exp ?? 0) * 1000;
    return { claims, tokens: { idToken, expiresAt, ...(typeof refreshToken === 'string' ? { refreshToken } : {}) } };
  }
}

function random(): string {
  return randomBytes(32).toString('base64url');
}
