import { type IncomingHttpHeaders } from 'node:http';
import { type Dispatcher } from 'undici';
import { Dispatchers, ProxyVariableError, type Route } from '#http';
import { type Clock, readAtMost as readStream } from '#machinery';
import { hostCertificates, type RegistryNetwork } from './trust';
import { type Endpoint } from './endpoints';
import { ContentError, RegistryError, HandshakeError } from './registry-error';
import { retryAfterMs } from './retry';

const maxRedirects = 10;
const maxErrorBytes = 64 * 1024;

type Method = 'GET' | 'HEAD' | 'POST';

export interface RegistryResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The caller must read it to its end or destroy it. */
  readonly body: Dispatcher.ResponseData['body'];
  /** The URL after redirects, without its query, for messages. */
  readonly url: string;
  readonly method: Method;
}

export interface GetOptions {
  /** Default: GET. */
  readonly method?: Method;
  readonly headers: Readonly<Record<string, string>>;
  /** A request with a body is not redirected, because the body may be a secret. */
  readonly body?: string;
  /** The `Authorization` header for an origin. Asked again after each redirect, so that none reaches another host. */
  readonly authorization: (origin: string) => string | undefined;
  readonly signal: AbortSignal;
}

/** Sends requests and follows redirects. Resolves with any other response; rejects with `RegistryError` if there is none. */
export class RegistryHttp {
  private readonly dispatchers: Dispatchers;

  constructor(
    private readonly clock: Clock,
    private readonly network: RegistryNetwork = {},
  ) {
    this.dispatchers = new Dispatchers(network);
  }

  async get(endpoint: Endpoint, url: string, options: GetOptions): Promise<RegistryResponse> {
    let target = new URL(url);
    const home = new URL(endpoint.base);
    for (let redirects = 0; redirects <= maxRedirects; redirects++) {
      const response = await this.send(target.origin === home.origin ? endpoint : undefined, target, options);
      const { location } = response.headers;
      if (![301, 302, 303, 307, 308].includes(response.status) || location === undefined || options.body !== undefined)
        return response;
      discard(response);
      target = next(target, location, endpoint);
    }
    throw new ContentError(`GET "${displayUrl(new URL(url))}": stopped after ${maxRedirects} redirects`);
  }

  /** Converts an error response to a `RegistryError` with containerd's wording. */
  async errorOf(response: RegistryResponse): Promise<RegistryError> {
    const { status, headers, url, method } = response;
    const { code, message } = firstError(await readSome(response));
    const said = message === undefined ? '' : `: ${[code?.toLowerCase(), message].filter(Boolean).join(': ')}`;
    const text = `unexpected status from ${method} request to ${url}: ${status}${said}`;
    const after = headers['retry-after'];
    return new RegistryError(text, status, code, retryAfterMs(after, this.clock.now()));
  }

  close(): Promise<void> {
    return this.dispatchers.close();
  }

  /** @param endpoint undefined for another host, to which the endpoint's TLS settings do not apply */
  private async routeTo(url: URL, endpoint: Endpoint | undefined): Promise<Route> {
    const { name = url.host, ca, skipTlsVerify } = endpoint ?? {};
    const directories = url.protocol === 'https:' ? (this.network.certDirectories ?? []) : [];
    try {
      return await this.dispatchers.routeTo(url, { ...(await hostCertificates(name, directories)), ca, skipTlsVerify });
    } catch (error) {
      throw error instanceof ProxyVariableError ? new ContentError(error.message) : error;
    }
  }

  private async send(
    endpoint: Endpoint | undefined,
    url: URL,
    { method = 'GET', headers, body, authorization, signal }: GetOptions,
  ): Promise<RegistryResponse> {
    const { dispatcher, proxy } = await this.routeTo(url, endpoint);
    try {
      const response = await dispatcher.request({
        origin: url.origin,
        path: `${url.pathname}${url.search}`,
        method,
        body,
        // Without compression in transit, because digests refer to the original bytes.
        headers: {
          'user-agent': 'nestor',
          'accept-encoding': 'identity',
          ...headers,
          authorization: authorization(url.origin),
        },
        signal,
      });
      // Readers of the body get its errors. Without this listener, an earlier one would end the process.
      response.body.on('error', () => undefined);
      return {
        status: response.statusCode,
        headers: response.headers,
        body: response.body,
        url: displayUrl(url),
        method,
      };
    } catch (error) {
      signal.throwIfAborted();
      const through = proxy === undefined ? '' : ` through the proxy ${proxy.origin}`;
      throw connectionError(`failed to do request: Get "${displayUrl(url)}"${through}`, error);
    }
  }
}

function connectionError(request: string, error: unknown): RegistryError {
  const { code = '' } = error as NodeJS.ErrnoException;
  // undici has the proxy's status only in its message.
  const [, refusal] = /Proxy (?:response|Authentication Required) \((4\d\d)\)/.exec(messageOf(error)) ?? [];
  if (refusal !== undefined) {
    const step = refusal === '407' ? 'put the right user:password@ into its URL' : 'if it is not needed, use NO_PROXY';
    return new HandshakeError(`${request}: the proxy refuses with status ${refusal}; ${step}`);
  }
  if (/^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/.test(code))
    return new HandshakeError(
      `${request}: server gave HTTP response to HTTPS client; to allow that, add it to INSECURE_REGISTRIES`,
    );
  if (/SELF_SIGNED_CERT|^UNABLE_TO_(VERIFY_LEAF|GET_ISSUER)/.test(code))
    return new HandshakeError(`${request}: ${messageOf(error)}; to trust its CA, set REGISTRY_CA_FILE`);
  return new (code.includes('CERT_') ? HandshakeError : RegistryError)(`${request}: ${messageOf(error)}`);
}

/** Reads a response body. Rejects with `ContentError` if it is larger than `most` bytes. */
export async function readAtMost({ body, url }: RegistryResponse, most: number): Promise<Buffer> {
  try {
    return await readStream(body, most, () => new ContentError(`the response of ${url} is larger than ${most} bytes`));
  } catch (error) {
    if (error instanceof ContentError) throw error;
    throw new RegistryError(`failed to read the response of ${url}: ${messageOf(error)}`);
  }
}

/** Closes the connection of a response whose body is not needed. */
export function discard({ body }: RegistryResponse): void {
  body.destroy();
}

export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // If a host has several addresses, the error of each is in `errors`, and the message is empty.
  if (error instanceof AggregateError && error.message === '') return error.errors.map(messageOf).join('; ');
  return error.message;
}

function next(from: URL, location: string, endpoint: Endpoint): URL {
  if (!URL.canParse(location, from.href)) throw new ContentError(`${displayUrl(from)} redirects to an invalid URL`);
  const target = new URL(location, from);
  const isAllowed = target.protocol === 'https:' || (target.protocol === 'http:' && endpoint.allowsPlain);
  if (!isAllowed) throw new ContentError(`${displayUrl(from)} redirects to ${displayUrl(target)}, which is not secure`);
  return target;
}

/** A URL for messages, without the query, which may contain credentials for object storage. */
function displayUrl(url: URL): string {
  return `${url.origin}${url.pathname}`;
}

async function readSome(response: RegistryResponse): Promise<string> {
  try {
    return (await readAtMost(response, maxErrorBytes)).toString('utf8');
  } catch {
    // The error page is too large or truncated: the status is enough.
    return '';
  }
}

/** The first error in a response body in the format of the distribution specification ("Error Codes"). */
function firstError(text: string): { code?: string; message?: string } {
  try {
    const { errors } = JSON.parse(text) as { errors?: readonly { code?: unknown; message?: unknown }[] };
    const first = Array.isArray(errors) ? (errors as { code?: unknown; message?: unknown }[])[0] : undefined;
    return {
      ...(typeof first?.code === 'string' ? { code: first.code } : {}),
      ...(typeof first?.message === 'string' ? { message: first.message.slice(0, 500) } : {}),
    };
  } catch {
    // Not JSON: probably the error page of a proxy.
    return {};
  }
}
