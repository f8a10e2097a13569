import { Agent, get, type RequestOptions } from 'node:https';
import { type IncomingMessage } from 'node:http';
import { type HttpResponse, sendRequest } from '#http';

export interface ConnectionOptions {
  /** `https://10.0.0.1:6443` */
  readonly server: string;
  readonly caPem: string;
  readonly token: string;
}

/** Requests to a member cluster that the typed client does not have: streams, and attempts that are not repeated. */
export class Connection {
  private readonly server: string;
  private readonly common: RequestOptions & { readonly agent: Agent };

  constructor({ server, caPem, token }: ConnectionOptions) {
    this.server = server;
    this.common = {
      agent: new Agent({ ca: caPem, keepAlive: true }),
      headers: { authorization: `Bearer ${token}`, accept: 'application/json' },
    };
  }

  /** Resolves when the response's header has arrived. `idleMs` limits each silence, also within the body. */
  open(path: string, idleMs: number, signal: AbortSignal): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const request = get(this.server + path, { ...this.common, signal, timeout: idleMs }, resolve);
      request.once('timeout', () =>
        request.destroy(new Error(`${this.server} has been silent for ${idleMs / 1000} s`)),
      );
      request.once('error', reject);
    });
  }

  get(path: string, timeoutMs: number): Promise<HttpResponse> {
    return sendRequest(this.server + path, { ...this.common, timeoutMs });
  }

  close(): void {
    this.common.agent.destroy();
  }
}
