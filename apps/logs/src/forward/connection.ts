import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { errorMessage, readAtMost } from '#machinery';
import { Unavailable } from './destination';

const compress = promisify(gzip);
const timeoutMs = 60_000;
const maximumRetryAfterMs = 300_000;
/** The response to a bulk request describes each line. */
const maximumResponseBytes = 16 * 2 ** 20;

export interface ConnectionOptions {
  /** May have a path, and a user with password. */
  readonly url: string;
  /** Path of a file with the header `Authorization`. Read for each request, since tokens are renewed. */
  readonly authorizationFile?: string;
  /** CA of the server's certificate. Default: the public ones. */
  readonly caPem?: string;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/** Sends requests to a server. Redirects are not followed, since the credentials are for this server. */
export class Connection {
  private readonly base: URL;
  private readonly protocol: typeof http | typeof https;
  private readonly agent: http.Agent;

  constructor(private readonly options: ConnectionOptions) {
    this.base = new URL(options.url);
    this.protocol = this.base.protocol === 'https:' ? https : http;
    const { caPem: ca } = options;
    this.agent = new this.protocol.Agent({ keepAlive: true, maxSockets: 1, ...(ca === undefined ? {} : { ca }) });
  }

  close(): void {
    this.agent.destroy();
  }

  /** @throws Unavailable if there is no response, or one that asks to try again */
  async post(
    path: string,
    body: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const { authorizationFile } = this.options;
    const url = new URL(this.base);
    url.pathname = `${url.pathname.replace(/\/+$/, '')}/${path}`;
    try {
      const authorization = authorizationFile === undefined ? '' : (await readFile(authorizationFile, 'utf8')).trim();
      const content = await compress(body);
      const request = this.protocol.request(url, {
        method: 'POST',
        agent: this.agent,
        signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
        headers: {
          ...headers,
          'content-encoding': 'gzip',
          'content-length': content.length,
          ...(authorization === '' ? {} : { authorization }),
        },
      });
      // Errors after the response has begun also reach the response's stream.
      request.on('error', () => undefined).end(content);
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      const text = String(
        await readAtMost(response, maximumResponseBytes, () => new Error('the response is too large')),
      );
      const { statusCode: status = 0 } = response;
      if (status !== 429 && status < 500) return { status, text };
      const seconds = Number(response.headers['retry-after'] ?? NaN);
      const message = `${this.base.host} responds with ${status}: ${text.slice(0, 300)}`;
      throw new Unavailable(message, seconds > 0 ? Math.min(seconds * 1000, maximumRetryAfterMs) : undefined);
    } catch (error) {
      if (error instanceof Unavailable) throw error;
      throw new Unavailable(`${this.base.host} cannot be reached: ${errorMessage(error)}`);
    }
  }
}
