import { createHash } from 'node:crypto';
import { type Clock } from '#machinery';
import { type ImageCredentials } from '../image-service';
import { type Challenge, parseChallenges } from './challenge';
import { type Endpoint } from './endpoints';
import { discard, type GetOptions, readAtMost, type RegistryHttp } from './registry-http';
import { ContentError, RegistryError } from './registry-error';
import { type RetryContext, withRetries } from './retry';

/** The lifetime of a token without `expires_in`, and the least of any (distribution's token specification). */
const minLifetimeS = 60;
/** A token is replaced this long before it expires. */
const marginMs = 5_000;
const maxTokens = 500;
const maxTokenBytes = 1 << 20;

/** What a request needs access to, and with which credentials. */
export interface Access {
  readonly endpoint: Endpoint;
  /** `repository:library/nginx:pull` */
  readonly scope: string;
  readonly credentials?: ImageCredentials;
}

interface Token {
  readonly header: string;
  /** Monotonic milliseconds; Infinity for Basic authentication. */
  readonly expiresAt: number;
}

/**
 * Meets the authentication challenges of registries: Bearer tokens from distribution's token servers, and Basic.
 * Caches `Authorization` headers by endpoint, scope and credentials until they expire.
 */
export class Authorizer {
  private readonly tokens = new Map<string, Token>();
  private readonly requests = new Map<string, Promise<Token>>();

  constructor(
    private readonly http: Pick<RegistryHttp, 'get' | 'errorOf'>,
    private readonly clock: Clock,
  ) {}

  /** The cached header; undefined if there is none that is valid. */
  known(access: Access): string | undefined {
    const token = this.tokens.get(keyOf(access));
    return token === undefined || token.expiresAt <= this.clock.monotonic() ? undefined : token.header;
  }

  /**
   * A new header after a 401 response. Concurrent calls for the same access share one token request.
   * Rejects with `RegistryError` 401 if the credentials do not suit any challenge.
   */
  async meetChallenge(access: Access, challengeHeader: string, context: RetryContext): Promise<string> {
    const key = keyOf(access);
    this.tokens.delete(key);
    const running = this.requests.get(key);
    // The running request has another caller's abort signal: if it fails, this call makes its own.
    const token = await (running?.catch(() => undefined) ?? undefined);
    if (token !== undefined) return token.header;
    const request = this.request(access, parseChallenges(challengeHeader), context);
    this.requests.set(key, request);
    try {
      const found = await request;
      if (this.tokens.size >= maxTokens) this.tokens.clear();
      this.tokens.set(key, found);
      return found.header;
    } finally {
      this.requests.delete(key);
    }
  }

  private async request(access: Access, challenges: readonly Challenge[], context: RetryContext): Promise<Token> {
    const { credentials } = access;
    const bearer = challenges.find(({ scheme }) => scheme === 'bearer');
    if (bearer !== undefined) return withRetries(context, () => this.fetchToken(access, bearer, context.signal));
    if (challenges.some(({ scheme }) => scheme === 'basic') && credentials !== undefined) {
      return { header: basic(credentials), expiresAt: Infinity };
    }
    throw new RegistryError('no basic auth credentials', 401);
  }

  private async fetchToken(access: Access, challenge: Challenge, signal: AbortSignal): Promise<Token> {
    const { endpoint, credentials } = access;
    const url = tokenUrl(access, challenge);
    // The endpoint's TLS settings also apply to its token server, which usually has another origin.
    const realm: Endpoint =
      url.origin === new URL(endpoint.base).origin ? endpoint : { ...endpoint, base: url.origin, name: undefined };
    const refreshToken = credentials?.identityToken;
    const authorization = (origin: string): string | undefined =>
      credentials !== undefined && !refreshToken && origin === url.origin ? basic(credentials) : undefined;
    const response = refreshToken
      ? await this.http.get(realm, challenge.parameters['realm'] ?? '', {
          ...refreshRequest(url, refreshToken),
          authorization,
          signal,
        })
      : await this.http.get(realm, url.href, { headers: {}, authorization, signal });
    if (response.status !== 200) throw await this.http.errorOf(response);
    const body = JSON.parse((await readAtMost(response, maxTokenBytes)).toString('utf8')) as Record<string, unknown>;
    discard(response);
    const token = body['token'] || body['access_token'];
    if (typeof token !== 'string' || !/^[\x21-\x7e]+$/.test(token)) {
      throw new ContentError(`${url.origin}${url.pathname} returned no token`);
    }
    const lifetimeMs = lifetimeOf(body, this.clock.now());
    return { header: `Bearer ${token}`, expiresAt: this.clock.monotonic() + lifetimeMs - marginMs };
  }
}

/**
 * The token request of a Bearer challenge. Like containerd it asks for the scopes of the challenge and for the scope of the request.
 */
function tokenUrl({ endpoint, scope }: Access, { parameters }: Challenge): URL {
  const { realm, service = '', scope: demanded = '' } = parameters;
  const url = realmOf(realm, endpoint);
  if (service !== '') url.searchParams.set('service', service);
  for (const one of new Set([...demanded.split(' '), scope])) if (one !== '') url.searchParams.append('scope', one);
  return url;
}

/** Exchanges an identity token for an access token (distribution's "OAuth2 Token Authentication"). */
function refreshRequest({ searchParams }: URL, refreshToken: string): Pick<GetOptions, 'method' | 'headers' | 'body'> {
  const form = new URLSearchParams({
    grant_type: 'refresh_token',
    refresh_token: refreshToken,
    client_id: 'nestor',
    service: searchParams.get('service') ?? '',
    scope: searchParams.getAll('scope').join(' '),
  });
  return { method: 'POST', headers: { 'content-type': 'application/x-www-form-urlencoded' }, body: String(form) };
}

/** How many milliseconds a token remains valid. It may have been issued before the response, by a cache. */
function lifetimeOf({ expires_in: lifetime, issued_at: issuedAt }: Record<string, unknown>, now: number): number {
  const seconds = Number(lifetime ?? minLifetimeS) || minLifetimeS;
  const issued = Date.parse(String(issuedAt));
  const age = Number.isNaN(issued) ? 0 : Math.max(0, now - issued);
  return Math.max(seconds * 1000 - age, minLifetimeS * 1000);
}

function realmOf(realm: string | undefined, { allowsPlain, base }: Endpoint): URL {
  if (!URL.canParse(realm ?? ''))
    throw new ContentError(`${base} names an invalid URL as its token server: "${realm ?? ''}"`);
  const url = new URL(realm ?? '');
  if (url.protocol === 'https:' || (url.protocol === 'http:' && allowsPlain)) return url;
  throw new ContentError(`${base} names a token server without HTTPS: ${url.origin}`);
}

function basic({ username, password }: ImageCredentials): string {
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

/** The cache key. It contains a hash of the password, not the password. */
function keyOf({ endpoint, scope, credentials }: Access): string {
  const identity = JSON.stringify([credentials?.username, credentials?.password, credentials?.identityToken]);
  return [endpoint.base, scope, createHash('sha256').update(identity).digest('hex')].join('\0');
}
