import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { boundedText } from './bounded-text';

const concurrentRequests = 8;
const maximumBytes = 8 << 20;

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/** Sends forms to a server. Redirects are not followed, since the credentials are for this server. */
export class PrometheusConnection {
  private readonly base: URL;
  private readonly protocol: typeof http | typeof https;
  private readonly agent: http.Agent;

  constructor(url: string, caPem: string | undefined) {
    this.base = new URL(url);
    this.protocol = this.base.protocol === 'https:' ? https : http;
    this.agent = new this.protocol.Agent({
      maxSockets: concurrentRequests,
      ...(caPem === undefined ? {} : { ca: caPem }),
    });
  }

  async post(
    path: string,
    form: Readonly<Record<string, string>>,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const url = new URL(this.base);
    url.pathname = `${url.pathname.replace(/\/+$/, '')}/${path}`;
    const type = { 'content-type': 'application/x-www-form-urlencoded' };
    const request = this.protocol.request(url, {
      method: 'POST',
      headers: { ...type, ...headers },
      agent: this.agent,
      signal,
    });
    request.end(new URLSearchParams(form).toString());
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return { status: response.statusCode ?? 0, text: await boundedText(response, maximumBytes) };
  }
}
