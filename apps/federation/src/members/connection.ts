import { Agent, get } from 'node:https';
import { type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

export interface ConnectionOptions {
  /** `https://10.0.0.1:6443` */
  readonly server: string;
  readonly caPem: string;
  readonly token: string;
}

/** Requests to a member cluster that the typed client does not have: streams, and attempts that are not repeated. */
export class Connection {
  private readonly agent: Agent;

  constructor(private readonly options: ConnectionOptions) {
    this.agent = new Agent({ ca: options.caPem, keepAlive: true });
  }

  /** Resolves with the response when its header has arrived. @param idleMs time limit for each silence, also within the body */
  open(path: string, idleMs: number, signal?: AbortSignal): Promise<IncomingMessage> {
    const { server, token } = this.options;
    return new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${token}`, accept: 'application/json' };
      const request = get(`${server}${path}`, { agent: this.agent, headers, signal, timeout: idleMs }, resolve);
      request.once('timeout', () => request.destroy(new Error(`no response within ${idleMs} ms`)));
      request.once('error', reject);
    });
  }

  /** Sends one request, and resolves with the status code and the body. */
  async get(path: string, timeoutMs: number): Promise<{ readonly status: number; readonly body: string }> {
    const response = await this.open(path, timeoutMs, AbortSignal.timeout(timeoutMs));
    return { status: response.statusCode ?? 0, body: await text(response) };
  }

  close(): void {
    this.agent.destroy();
  }
}
