import { readFile } from 'node:fs/promises';
import { type Agent } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { agentFor, HttpRequestError, type HttpResponse, sendRequest, urlBelow } from '#http';
import { errorMessage } from '#machinery';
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

/** Sends requests to a server. Redirects are not followed, since the credentials are for this server. */
export class Connection {
  private readonly agent: Agent;

  constructor(private readonly options: ConnectionOptions) {
    this.agent = agentFor(options.url, { keepAlive: true, maxSockets: 1, ca: options.caPem });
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
    const url = urlBelow(this.options.url, path);
    let response: HttpResponse;
    try {
      const authorization = authorizationFile === undefined ? '' : (await readFile(authorizationFile, 'utf8')).trim();
      response = await sendRequest(url, {
        method: 'POST',
        headers: { ...headers, 'content-encoding': 'gzip', ...(authorization !== '' && { authorization }) },
        body: await compress(body),
        agent: this.agent,
        timeoutMs,
        maxBytes: maximumResponseBytes,
        signal,
      });
    } catch (error) {
      const reason = error instanceof HttpRequestError ? error.reason : errorMessage(error);
      throw new Unavailable(`${url.host} cannot be reached: ${reason}`);
    }
    const { status, text } = response;
    if (status !== 429 && status < 500) return response;
    const seconds = Number(response.headers['retry-after'] ?? NaN);
    const message = `${url.host} responds with ${status}: ${text.slice(0, 300)}`;
    throw new Unavailable(message, seconds > 0 ? Math.min(seconds * 1000, maximumRetryAfterMs) : undefined);
  }
}
