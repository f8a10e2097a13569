import {
  createLocalJWKSet,
  decodeJwt,
  errors,
  type JSONWebKeySet,
  type JWTPayload,
  type JWTVerifyGetKey,
  jwtVerify,
  type JWTVerifyOptions,
} from 'jose';
import { Agent, fetch } from 'undici';
import { type Clock, isObject } from '#machinery';
import { Refreshed } from './refreshed';

export interface OidcIssuerOptions {
  /** As in the claim `iss`. */
  readonly url: string;
  /** Address of the issuer's metadata. Default: the one below `url` that OpenID Connect defines. */
  readonly discoveryUrl?: string;
  /** Authority of its certificate. Default: public ones. */
  readonly caPem?: string;
  /** Accepted algorithms of signatures. Default: RS256. */
  readonly algorithms?: readonly string[];
  readonly clock: Clock;
}

/** An issuer whose tokens are only verified may have no other endpoint than `jwks_uri`. */
export type IssuerEndpoint = 'authorization_endpoint' | 'token_endpoint' | 'jwks_uri';

/** The verified claims of a token. */
export type IdTokenClaims = JWTPayload;

const TIMEOUT_MS = 10_000;
const METADATA_MS = 3_600_000;
const KEYS_MS = 600_000;
/** For `nbf`, as in go-oidc. */
const SKEW_SECONDS = 60;
const MAX_BYTES = 1 << 20;

/** An OpenID Connect provider. Connects on first use. */
export class OidcIssuer {
  private readonly dispatcher: Agent;
  private readonly metadata: Refreshed<Readonly<Record<string, unknown>>>;
  private readonly keys: Refreshed<JWTVerifyGetKey>;

  /** @throws TypeError if the URL is not an HTTPS one */
  constructor(private readonly options: OidcIssuerOptions) {
    if (new URL(options.url).protocol !== 'https:') throw new TypeError('the URL of the OIDC issuer must have https');
    const { caPem, clock } = options;
    this.metadata = new Refreshed(() => this.readMetadata(), METADATA_MS, clock);
    this.keys = new Refreshed(() => this.readKeys(), KEYS_MS, clock);
    this.dispatcher = new Agent({
      ...(caPem === undefined ? {} : { connect: { ca: caPem } }),
      headersTimeout: TIMEOUT_MS,
      bodyTimeout: TIMEOUT_MS,
      maxResponseSize: MAX_BYTES,
    });
  }

  close(): Promise<void> {
    return this.dispatcher.destroy();
  }

  /** Whether a token claims to be of this issuer. */
  issued(token: string): boolean {
    try {
      return decodeJwt(token).iss === this.options.url;
    } catch {
      return false;
    }
  }

  /** Verifies signature, lifetime and issuer, and that the token is for one of the audiences. @throws Error */
  async verify(token: string, audiences: readonly string[]): Promise<IdTokenClaims> {
    const { url, algorithms = ['RS256'], clock } = this.options;
    const options = {
      issuer: url,
      audience: [...audiences],
      algorithms: [...algorithms],
      currentDate: new Date(clock.now()),
      clockTolerance: SKEW_SECONDS,
      requiredClaims: ['exp'],
    };
    const claims = await verifyWith(await this.keys.get(), token, options).catch(async (error: unknown) => {
      const isUnknownKey =
        error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed;
      if (!isUnknownKey) throw error;
      return verifyWith(await this.keys.refresh(), token, options);
    });
    // jose applies the tolerance to `exp`, too.
    if ((claims.exp ?? 0) * 1000 < clock.now())
      throw new errors.JWTExpired('"exp" claim timestamp check failed', claims);
    return claims;
  }

  /** True also if the issuer does not list its scopes. @throws Error if the issuer does not answer */
  async offersScope(scope: string): Promise<boolean> {
    const { scopes_supported: scopes } = await this.metadata.get();
    return !Array.isArray(scopes) || scopes.includes(scope);
  }

  /** @throws Error if the issuer does not answer, or has no such endpoint */
  async endpoint(name: IssuerEndpoint): Promise<string> {
    const text = (await this.metadata.get())[name];
    if (typeof text === 'string' && text.startsWith('https:') && URL.canParse(text)) return text;
    throw new Error(`${this.metadataUrl} has no ${name} with https`);
  }

  /** Sends a form to one of the issuer's endpoints. @throws Error with the issuer's description of a problem */
  async post(
    url: string,
    form: Readonly<Record<string, string>>,
    headers: Readonly<Record<string, string>>,
  ): Promise<Readonly<Record<string, unknown>>> {
    const { dispatcher } = this;
    const body = new URLSearchParams(form);
    const answer = await fetch(url, { method: 'POST', body, headers, dispatcher, redirect: 'error' });
    const value: unknown = await answer.json().catch(() => undefined);
    const result = isObject(value) ? value : {};
    if (answer.ok) return result;
    const reason = result['error_description'] ?? result['error'];
    throw new Error(`the OIDC issuer refuses: ${typeof reason === 'string' ? reason : `status ${answer.status}`}`);
  }

  private get metadataUrl(): string {
    const { url, discoveryUrl } = this.options;
    return discoveryUrl ?? `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
  }

  private async readMetadata(): Promise<Readonly<Record<string, unknown>>> {
    const { metadataUrl: address } = this;
    const value = await this.read(address);
    const metadata = isObject(value) ? value : {};
    if (metadata['issuer'] !== this.options.url) throw new Error(`${address} is of another issuer`);
    return metadata;
  }

  private async readKeys(): Promise<JWTVerifyGetKey> {
    return createLocalJWKSet((await this.read(await this.endpoint('jwks_uri'))) as JSONWebKeySet);
  }

  private async read(address: string): Promise<unknown> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(address, { dispatcher: this.dispatcher, redirect: 'error', signal });
    const text = await response.text();
    if (!response.ok) throw new Error(`${address} answers with status ${response.status}`);
    return JSON.parse(text);
  }
}

/** Tries each key that fits the token's header. Several do if the token or the keys have no ID. */
async function verifyWith(keys: JWTVerifyGetKey, token: string, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}
