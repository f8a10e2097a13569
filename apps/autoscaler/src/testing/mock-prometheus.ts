import { once } from 'node:events';
import http from 'node:http';
import { type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export interface PrometheusRequest {
  readonly path: string | undefined;
  readonly authorization: string | undefined;
  readonly query: string | null;
}

/** A server on loopback with Prometheus' responses. */
export class MockPrometheus {
  readonly requests: PrometheusRequest[] = [];
  /** Values by the labels of their series, as JSON. */
  values: Readonly<Record<string, string>> = {};
  /** Status and body of all responses, instead of `values`. Null for none. */
  failure: readonly [number, string] | null | undefined;
  private readonly server = http.createServer((request, response) => {
    void text(request).then((body) => {
      const { url: path, headers } = request;
      this.requests.push({
        path,
        authorization: headers.authorization,
        query: new URLSearchParams(body).get('query'),
      });
      if (this.failure === null) return;
      const [status, content] = this.failure ?? [200, this.success()];
      response.writeHead(status, { 'content-type': 'application/json', location: '/elsewhere' }).end(content);
    });
  });

  async start(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  private success(): string {
    const result = Object.entries(this.values).map(([labels, value]) => ({
      metric: JSON.parse(labels) as object,
      value: [1_798_054_683.363, value],
    }));
    return JSON.stringify({ status: 'success', data: { resultType: 'vector', result } });
  }
}
