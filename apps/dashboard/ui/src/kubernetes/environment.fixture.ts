import { KubernetesClient } from './client';
import { type Clock, type Environment, type Socket } from './environment';
import { type ResourceType } from './resource-type';

/** Time that passes only by `advance`. */
export class ManualClock implements Clock {
  private time = 0;
  private timers: { at: number; action: () => void }[] = [];

  now(): number {
    return this.time;
  }

  after(milliseconds: number, action: () => void): () => void {
    const timer = { at: this.time + milliseconds, action };
    this.timers.push(timer);
    return () => (this.timers = this.timers.filter((other) => other !== timer));
  }

  async advance(milliseconds: number): Promise<void> {
    const end = this.time + milliseconds;
    for (;;) {
      await settled();
      const next = this.timers.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)[0];
      if (next === undefined) break;
      this.timers = this.timers.filter((timer) => timer !== next);
      this.time = next.at;
      next.action();
    }
    this.time = end;
  }
}

/** Resolves when all pending promise callbacks have run. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export class FakeSocket implements Socket {
  binaryType = 'blob';
  protocol = '';
  onopen: Socket['onopen'] = null;
  onmessage: Socket['onmessage'] = null;
  onclose: Socket['onclose'] = null;
  isClosed = false;
  readonly sent: Uint8Array[] = [];

  constructor(
    readonly path: string,
    readonly protocols: readonly string[],
  ) {}

  get query(): URLSearchParams {
    return new URL(this.path, 'http://dashboard').searchParams;
  }

  send(data: Uint8Array | string): void {
    this.sent.push(typeof data === 'string' ? new TextEncoder().encode(data) : data);
  }

  close(): void {
    this.isClosed = true;
  }

  open(protocol = ''): void {
    this.protocol = protocol;
    this.onopen?.();
  }

  receive(...bytes: (number | string)[]): void {
    const data = Buffer.concat(bytes.map((part) => (typeof part === 'string' ? Buffer.from(part) : Buffer.of(part))));
    this.onmessage?.({ data: new Uint8Array(data).buffer });
  }

  event(type: string, object: unknown): void {
    this.onmessage?.({ data: `${JSON.stringify({ type, object })}\n` });
  }

  end(code = 1000): void {
    this.onclose?.({ code, reason: '' });
  }
}

export interface FakeRequest {
  url: URL;
  init: RequestInit;
}

/** A browser whose server is the function `respond`. */
export class FakeBrowser implements Environment {
  readonly clock = new ManualClock();
  readonly sockets: FakeSocket[] = [];
  readonly requests: FakeRequest[] = [];
  readonly client: KubernetesClient;
  unauthorized = 0;

  constructor(private readonly respond: (request: FakeRequest) => unknown) {
    this.client = new KubernetesClient({
      csrfToken: () => 'token',
      onUnauthorized: () => (this.unauthorized += 1),
      environment: this,
    });
  }

  random = (): number => 0;

  async fetch(url: string, init: RequestInit): Promise<Response> {
    const request = { url: new URL(url, 'http://dashboard'), init };
    this.requests.push(request);
    const response = this.respond(request);
    if (response instanceof Error) throw response;
    if (response instanceof Response) return response;
    const code =
      (response as { kind?: string }).kind === 'Status' ? ((response as { code?: number }).code ?? 200) : 200;
    return Response.json(response, { status: code });
  }

  openSocket(path: string, protocols: readonly string[]): FakeSocket {
    const socket = new FakeSocket(path, protocols);
    this.sockets.push(socket);
    return socket;
  }

  get lastSocket(): FakeSocket {
    const socket = this.sockets.at(-1);
    if (socket === undefined) throw new Error('no WebSocket was opened');
    return socket;
  }
}

export const podType: ResourceType = {
  group: '',
  version: 'v1',
  plural: 'pods',
  singular: 'pod',
  kind: 'Pod',
  shortNames: ['po'],
  isNamespaced: true,
  verbs: ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
  subresources: ['exec', 'log'],
};

export function pod(name: string, resourceVersion: string, labels: Record<string, string> = {}) {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'shop', uid: name, resourceVersion, labels } };
}
