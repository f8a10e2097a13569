import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { type AddressInfo } from 'node:net';
import { encodeJson, errorMessage, isObject, readAtMost } from '#machinery';
import { checkOptions } from '../../src/check-options';
import { type Cluster } from '../../src/cluster';
import { type Snapshot } from '../../src/options';
import { type ApiProxy, type Fault } from '../../src/proxy/types';

type Fields = Readonly<Record<string, unknown>>;

const MAX_BODY_BYTES = 64 * 1024;

/** Offers the test kit's clock, snapshots and faults over HTTP on 127.0.0.1. The path of its URL is a secret. The kit checks the options. */
export class ControlServer {
  private readonly secret = randomUUID();
  private readonly snapshots = new Map<string, Snapshot>();
  private readonly faults: Fault[] = [];
  private currentProxy: ApiProxy | undefined;
  private readonly server = createServer((request, response) => {
    void this.respondTo(request).then(([code, body]) =>
      response.writeHead(code, { 'content-type': 'application/json' }).end(`${encodeJson(body ?? {})}\n`),
    );
  });

  private readonly calls: Readonly<Record<string, (fields: Fields) => unknown>> = {
    advance: async (fields) => {
      await this.cluster.advance(onlyText('duration', fields));
      return { now: new Date(this.cluster.clock.now()).toISOString() };
    },
    snapshot: async (fields) => void this.snapshots.set(snapshotName(fields), await this.cluster.snapshot()),
    restore: (fields) => {
      const snapshot = this.snapshots.get(snapshotName(fields));
      if (snapshot === undefined) throw new Error(`there is no snapshot "${snapshotName(fields)}"`);
      this.faults.length = 0;
      return this.cluster.restore(snapshot);
    },
    crashPod: ({ pod, ...options }) => this.cluster.crashPod(text('pod', pod), options),
    oomKillPod: ({ pod, ...options }) => this.cluster.oomKillPod(text('pod', pod), options),
    completePod: ({ pod, ...options }) => this.cluster.completePod(text('pod', pod), options),
    setPodReady: ({ pod, ready, ...options }) => this.cluster.setPodReady(text('pod', pod), ready as boolean, options),
    stopNode: (fields) => this.cluster.stopNode(onlyText('node', fields)),
    startNode: (fields) => this.cluster.startNode(onlyText('node', fields)),
    proxy: async (options) => {
      const previous = this.currentProxy;
      const next = await this.cluster.proxy(options);
      this.currentProxy = next;
      this.faults.length = 0;
      await previous?.stop();
      return { kubeconfig: next.kubeconfig };
    },
    fail: (options) => this.keep(this.proxy.fail(options)),
    conflict: (filter) => this.keep(this.proxy.conflict(filter)),
    delay: ({ duration, ...filter }) => this.keep(this.proxy.delay(text('duration', duration), filter)),
    disconnect: (options) => this.keep(this.proxy.disconnect(options)),
    holdWatches: (filter) => this.keep(this.proxy.holdWatches(filter)),
    dropWatches: async (options) => ({ dropped: await this.proxy.dropWatches(options) }),
    clear: (fields) => {
      if (Object.keys(fields).length > 0) throw new Error('clear takes no fields');
      this.proxy.clear();
      return { hits: this.faults.splice(0).map(({ hits }) => hits) };
    },
  };

  constructor(private readonly cluster: Cluster) {}

  /** Resolves with the URL. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}/${this.secret}`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private get proxy(): ApiProxy {
    if (this.currentProxy !== undefined) return this.currentProxy;
    throw new Error(
      'faults affect only the clients of a proxy: call /proxy first, and use the kubeconfig in its response',
    );
  }

  private async keep(fault: Promise<Fault>): Promise<void> {
    this.faults.push(await fault);
  }

  private async respondTo(request: IncomingMessage): Promise<[code: number, body: unknown]> {
    const [, secret, ...rest] = (request.url ?? '').split('/');
    const name = rest.join('/');
    if (secret !== this.secret) return [403, { error: 'the URL must begin with NESTOR_TEST_URL' }];
    if (!Object.hasOwn(this.calls, name))
      return [404, { error: `there is no call "${name}", only ${Object.keys(this.calls).join(', ')}` }];
    if (request.method !== 'POST') return [405, { error: 'each call is a POST' }];
    try {
      const body = await readAtMost(request, MAX_BODY_BYTES, () => new Error('the body is too large'));
      const fields: unknown = JSON.parse(body.toString() || '{}');
      if (!isObject(fields)) throw new Error('the body must be a JSON object');
      return [200, await this.calls[name]?.(fields)];
    } catch (error) {
      return [400, { error: errorMessage(error) }];
    }
  }
}

function text(name: string, value: unknown): string {
  if (typeof value === 'string') return value;
  throw new Error(`this call needs a string in the field ${name}`);
}

function onlyText(name: string, fields: Fields): string {
  checkOptions('this call', fields, [name]);
  return text(name, fields[name]);
}

function snapshotName(fields: Fields): string {
  return onlyText('name', { name: 'default', ...fields });
}
