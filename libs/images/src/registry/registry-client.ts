import { errorMessage, getOrCreate } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { type RegistryNetwork } from './trust';
import { type ImageCredentials } from '../image-service';
import { digestOf, parseDigest } from '../content/digest';
import { type ImageLogins } from '../logins/image-logins';
import { type Reference } from '../reference';
import { type Access, Authorizer } from './authorizer';
import { type Endpoint, endpointsOf, type RegistryConfigs, repositoryUrl } from './endpoints';
import { acceptedManifests, maxManifestBytes } from './manifest';
import { type RegistryResponse, discard, type GetOptions, readAtMost, RegistryHttp } from './registry-http';
import { ContentError, RegistryError } from './registry-error';
import { isRetryable, type RetryContext, withRetries } from './retry';

const maxSwapped = 500;

export interface RegistryClientOptions extends BaseDependencies {
  readonly registries: RegistryConfigs;
  readonly network?: RegistryNetwork;
  readonly mirrorLogins?: ImageLogins;
}

/** An image, and the credentials to pull it with. */
export interface Source {
  readonly reference: Reference;
  readonly credentials?: ImageCredentials;
}

export interface Fetched {
  readonly digest: string;
  readonly body: Buffer;
}

/** The content of a blob from an offset on. */
export interface BlobStream {
  /** The requested offset, or 0 if the registry does not support ranges. */
  readonly offset: number;
  readonly body: RegistryResponse['body'];
}

/**
 * A client for pulling images (OCI distribution specification). Tries mirrors first, and retries temporary errors. Rejects with
 * `RegistryError`, or with `ContentError` if the content is invalid.
 */
export class RegistryClient {
  private readonly http: RegistryHttp;
  private readonly authorizer: Authorizer;
  /** Insecure registries whose last response came from their `alternative`, by `base`. */
  private readonly swapped = new Set<string>();
  /** The logins for the mirrors of running pulls, by `base`, so that a credential helper runs once for a pull. */
  private readonly mirrorLogins = new WeakMap<Source, Map<string, Promise<ImageCredentials | undefined>>>();

  constructor(private readonly options: RegistryClientOptions) {
    this.http = new RegistryHttp(options.clock, options.network);
    this.authorizer = new Authorizer(this.http, options.clock);
  }

  /** The digest of a tag's manifest, without fetching it. Undefined if the registry does not tell; `manifest` then has the cause. */
  async currentDigest(source: Source, which: string, signal: AbortSignal): Promise<string | undefined> {
    const request = { method: 'HEAD', headers: { accept: acceptedManifests } } as const;
    try {
      const response = await withRetries(this.retries(signal), () =>
        this.fromAnyEndpoint(source, signal, (endpoint, context) =>
          this.get(endpoint, source, `manifests/${which}`, request, context),
        ),
      );
      await response.body.dump();
      const digest = String(response.headers['docker-content-digest']);
      if (parseDigest(which) !== undefined) return which;
      return parseDigest(digest) === undefined ? undefined : digest;
    } catch (error) {
      // Some registries refuse HEAD, and an error in response to it has no body.
      if (error instanceof RegistryError && !isRetryable(error)) return undefined;
      throw error;
    }
  }

  /** Fetches the manifest of a tag or digest, and checks its digest. */
  async manifest(source: Source, which: string, signal: AbortSignal): Promise<Fetched> {
    const response = await withRetries(this.retries(signal), () =>
      this.fromAnyEndpoint(source, signal, async (endpoint, context) => {
        const headers = { accept: acceptedManifests };
        const found = await this.get(endpoint, source, `manifests/${which}`, { headers }, context);
        return { found, body: await readAtMost(found, maxManifestBytes) };
      }),
    );
    const told = [
      parseDigest(which) === undefined ? undefined : which,
      response.found.headers['docker-content-digest'],
    ];
    const expected = told.find((digest): digest is string => typeof digest === 'string');
    const digest = digestOf(response.body, parseDigest(expected ?? '')?.algorithm);
    for (const one of told) {
      if (one !== undefined && one !== digest) {
        throw new ContentError(`unexpected digest of the manifest ${which}: ${digest}, expected ${String(one)}`);
      }
    }
    return { digest, body: response.body };
  }

  /**
   * Fetches a blob from `offset` on, without checking the digest. The caller retries, because only it knows how much it has read.
   */
  blob(source: Source, digest: string, offset: number, signal: AbortSignal): Promise<BlobStream> {
    const path = `blobs/${digest}`;
    const headers: Record<string, string> = offset === 0 ? {} : { range: `bytes=${offset}-` };
    return this.fromAnyEndpoint(source, signal, async (endpoint, context) => {
      const response = await this.get(endpoint, source, path, { headers }, context);
      return { offset: startOf(response, offset), body: response.body };
    });
  }

  retries(signal: AbortSignal): RetryContext {
    return { clock: this.options.clock, random: this.options.random, signal };
  }

  close(): Promise<void> {
    return this.http.close();
  }

  /** Tries the mirrors, and then the registry, whose result is final. */
  private async fromAnyEndpoint<T>(
    source: Source,
    signal: AbortSignal,
    ask: (endpoint: Endpoint, context: RetryContext) => Promise<T>,
  ): Promise<T> {
    const endpoints = endpointsOf(source.reference.registry, this.options.registries);
    const context = this.retries(signal);
    const ofMirrors: string[] = [];
    for (const endpoint of endpoints) {
      try {
        return await this.withEitherScheme(endpoint, (one) => ask(one, context));
      } catch (error) {
        signal.throwIfAborted();
        if (!endpoint.isMirror && error instanceof RegistryError) error.message += ofMirrors.join('');
        if (!endpoint.isMirror || !(error instanceof RegistryError || error instanceof ContentError)) throw error;
        ofMirrors.push(`; mirror: ${error.message}`);
        const isMiss = error instanceof RegistryError && error.status === 404;
        if (!isMiss)
          this.options.logger.warn({ problem: error.message }, 'a mirror has failed; trying the next source');
      }
    }
    throw new Error('not reached: the registry itself is an endpoint');
  }

  /** If neither scheme of an insecure registry works, rejects with the error of the likelier one. */
  private async withEitherScheme<T>(endpoint: Endpoint, ask: (endpoint: Endpoint) => Promise<T>): Promise<T> {
    const { alternative, base } = endpoint;
    if (alternative === undefined) return ask(endpoint);
    const [first, second] = this.swapped.has(base) ? [alternative, endpoint] : [endpoint, alternative];
    try {
      return await ask(first);
    } catch (error) {
      if (!mayBeOtherScheme(error)) throw error;
      const result = await ask(second).catch((other: unknown) => {
        throw mayBeOtherScheme(other) ? error : other;
      });
      if (this.swapped.size >= maxSwapped) this.swapped.clear();
      if (second === alternative) this.swapped.add(base);
      else this.swapped.delete(base);
      return result;
    }
  }

  /** A mirror gets the node's first login for its own host, and never the credentials for the registry. */
  private loginForMirror(mirror: Endpoint, source: Source): Promise<ImageCredentials | undefined> {
    const { mirrorLogins, logger } = this.options;
    const known = this.mirrorLogins.get(source) ?? new Map<string, Promise<ImageCredentials | undefined>>();
    this.mirrorLogins.set(source, known);
    return getOrCreate(known, mirror.base, async () => {
      const { host, pathname } = new URL(repositoryUrl(mirror, source.reference.repository));
      // In an image reference, a name without a dot or a port would be a user of Docker Hub.
      if (!/[.:]/.test(host)) return undefined;
      try {
        return (await mirrorLogins?.credentialsFor(`${host}${pathname.replace('/v2/', '/')}`))?.[0];
      } catch (error) {
        logger.warn({ problem: errorMessage(error) }, 'cannot get the login for a mirror');
        return undefined;
      }
    });
  }

  private async get(
    endpoint: Endpoint,
    source: Source,
    path: string,
    request: Pick<GetOptions, 'method' | 'headers'>,
    context: RetryContext,
  ): Promise<RegistryResponse> {
    const { reference } = source;
    const credentials = endpoint.isMirror ? await this.loginForMirror(endpoint, source) : credentialsFor(source);
    const scope = `repository:${reference.repository}:pull`;
    // A host that the endpoint redirects to may be a registry with tokens of its own. It gets no credentials.
    const accessAt = (origin: string): Access =>
      origin === new URL(endpoint.base).origin
        ? { endpoint, scope, credentials }
        : {
            endpoint: { base: origin, isMirror: false, allowsPlain: endpoint.allowsPlain, skipTlsVerify: false },
            scope,
          };
    // Like containerd, tell a mirror of several registries which one is meant.
    const url = `${repositoryUrl(endpoint, reference.repository)}/${path}${endpoint.isMirror ? `?ns=${encodeURIComponent(reference.registry)}` : ''}`;
    const renewals = new Map<string, string>();
    const authorization = (origin: string) => renewals.get(origin) ?? this.authorizer.known(accessAt(origin));
    for (let attempt = 0; ; attempt++) {
      const response = await this.http.get(endpoint, url, { ...request, authorization, signal: context.signal });
      if (response.status === 200 || response.status === 206) return response;
      // The first 401 may be due to a missing or expired token, the second to one that was revoked. A third is final.
      const isRefused = response.status === 401 && attempt < 2;
      if (!isRefused) throw await this.http.errorOf(response);
      const challenge = response.headers['www-authenticate'] ?? '';
      const { origin } = new URL(response.url);
      discard(response);
      const renewed = await this.authorizer.meetChallenge(accessAt(origin), String(challenge), context);
      if (renewed === renewals.get(origin))
        throw new RegistryError(`authorization failed: ${origin} rejects the credentials`, 401);
      renewals.set(origin, renewed);
    }
  }
}

/** A server with TLS closes a connection without it, or responds with 400. */
function mayBeOtherScheme(error: unknown): boolean {
  return error instanceof RegistryError && (error.status === undefined || error.status === 400);
}

/** The credentials for a registry. Those with a `serverAddress` are only for that registry. */
function credentialsFor({ reference, credentials }: Source): ImageCredentials | undefined {
  if (credentials?.serverAddress === undefined || credentials.serverAddress === '') return credentials;
  const bare = credentials.serverAddress.replace(/^https?:\/\//, '').split('/')[0] ?? '';
  const host = ['index.docker.io', 'registry-1.docker.io'].includes(bare) ? 'docker.io' : bare;
  return host === reference.registry ? credentials : undefined;
}

/** The offset at which the body of a response begins (RFC 9110, 14.4). */
function startOf(response: RegistryResponse, asked: number): number {
  if (response.status !== 206) return 0;
  const [, start] = /^bytes (\d+)-/.exec(String(response.headers['content-range'] ?? '')) ?? [];
  if (Number(start) === asked) return asked;
  discard(response);
  throw new ContentError(`the registry sent another range of the blob than requested`);
}
