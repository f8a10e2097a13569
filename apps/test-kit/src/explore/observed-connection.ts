import { type Connection, type RawCall, type Reply, type WatchEvent } from '#client';
import {
  ApiError,
  encodeJson,
  expired,
  formatKey,
  genericServerResponse,
  keyOf,
  type KubernetesObject,
  Semaphore,
  type Status,
} from '#machinery';
import { type ClusterInMemory } from '../in-memory-cluster';
import { requestInfoOf } from '../request-info';
import { type StateReader } from './cluster-states';
import { type FaultKind } from './types';

export interface Write {
  /** `patch sites/status default/shop`. */
  readonly name: string;
  readonly plural: string;
  /** Whether it names the resourceVersion that it expects. */
  readonly isConditional: boolean;
}

type Send = (call: RawCall) => Promise<Reply>;

/** Decides about the faults of a connection. */
export interface Observer {
  /** Called for every request. */
  onRequest(): void;
  /** @returns the fault that the connection is to inject */
  beforeWrite(write: Write): FaultKind | undefined;
  afterWrite(write: Write, reply: Reply, hasChanged: boolean): Promise<void>;
  /**
   * @param name `ADDED sites default/shop`; undefined for bookmarks and errors
   * @returns if the event is held back, a promise of whether it is then delivered or lost
   */
  beforeEvent(plural: string, name: string | undefined): Promise<'delivered' | 'lost'> | undefined;
}

export interface ConnectionParts extends Pick<ClusterInMemory, 'quiescence' | 'changes'> {
  readonly connection: Connection;
  readonly states: StateReader;
  /** Parses JSON in the context of the operator. */
  readonly parse: (json: string) => unknown;
}

/** Writes that say nothing about an operator's work. */
export const UNOBSERVED = new Set(['events', 'leases']);

/**
 * The connection of one process of an operator. Writes happen one at a time, and return when the cluster has reacted and the
 * operator has the resulting events. So runs take the same course, and caches are stale only when a fault says so.
 */
export class ObservedConnection implements Connection {
  private readonly closing = new AbortController();
  private readonly writes = new Semaphore(1);
  private pending = 0;

  constructor(
    private readonly parts: ConnectionParts,
    private readonly observer: Observer,
  ) {}

  get isBusy(): boolean {
    return this.pending > 0;
  }

  get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  call(call: RawCall, send: Send = (same) => this.parts.connection.call(same)): Promise<Reply> {
    const isWrite = call.method !== 'GET' && !UNOBSERVED.has(requestInfoOf(call.method, call.path).plural);
    return this.request(async () => {
      const reply = await (isWrite ? this.writes.run(() => this.write(call, send)) : send(call));
      this.closing.signal.throwIfAborted();
      return this.adopted(reply);
    });
  }

  watch(path: string, signal: AbortSignal): Promise<AsyncIterable<WatchEvent>> {
    return this.request(async () => {
      const source = await this.parts.connection.watch(path, signal).catch(asErrorEvent);
      return this.observe(requestInfoOf('GET', path).plural, source);
    });
  }

  /** From now on no request is sent, and no response is returned. */
  close(): Promise<void> {
    this.closing.abort(new Error('the operator has crashed'));
    return Promise.resolve();
  }

  /** Sends a request to which no fault applies, unless the operator has crashed. */
  async request<T>(send: () => Promise<T>): Promise<T> {
    this.observer.onRequest();
    this.closing.signal.throwIfAborted();
    this.pending++;
    try {
      return await send();
    } finally {
      this.pending--;
    }
  }

  private async write(call: RawCall, send: Send): Promise<Reply> {
    const { changes, quiescence } = this.parts;
    const write = this.describe(call);
    this.closing.signal.throwIfAborted();
    const fault = this.observer.beforeWrite(write);
    this.closing.signal.throwIfAborted();
    if (fault === 'error at') return errorReply(500);
    if (fault === 'conflict at') await this.changeVersion(call.path);
    const { revision } = changes;
    const reply = await send(call);
    await this.observer.afterWrite(write, reply, changes.revision > revision && isChange(call, reply, revision));
    await quiescence.settleWithClients();
    return fault === 'lost response to' ? errorReply(504) : reply;
  }

  /** Adds a label and removes it. A made-up 409 would lack the event of the other write, on which a correct operator may rely. */
  private async changeVersion(url: string): Promise<void> {
    const [whole = ''] = url.split('?');
    const path = requestInfoOf('PUT', url).subresource === '' ? whole : whole.slice(0, whole.lastIndexOf('/'));
    for (const value of ['true', null]) {
      const body = { metadata: { labels: { 'nestor.dev/conflict': value } } };
      const reply = await this.parts.connection.call({
        method: 'PATCH',
        path,
        body,
        contentType: 'application/merge-patch+json',
      });
      if (reply.status >= 300) throw new ApiError(reply.body as unknown as Status);
    }
  }

  private describe({ method, path, body }: RawCall): Write {
    const { verb, plural, subresource, namespace, name } = requestInfoOf(method, path);
    const object = (body ?? {}) as KubernetesObject;
    this.parts.states.learn(object);
    const key = formatKey(namespace, name || object.metadata?.name || `${object.metadata?.generateName ?? ''}*`);
    const resource = subresource === '' ? plural : `${plural}/${subresource}`;
    const isConditional = (method === 'PUT' || method === 'PATCH') && Boolean(object.metadata?.resourceVersion);
    return { plural, isConditional, name: `${verb} ${resource} ${this.parts.states.mask(key)}` };
  }

  /** Passes on the events of a watch, as the faults allow. */
  async *observe(plural: string, source: AsyncIterable<WatchEvent> | Iterable<WatchEvent>): AsyncGenerator<WatchEvent> {
    for await (const event of source) {
      if (this.isClosed) return;
      if ((await this.observer.beforeEvent(plural, this.nameOf(plural, event))) === 'lost') {
        yield this.adopted(errorEvent(expired('too old resource version')));
        return;
      }
      yield this.adopted(event);
    }
  }

  private nameOf(plural: string, { type, object }: WatchEvent): string | undefined {
    if (type === 'BOOKMARK' || type === 'ERROR' || UNOBSERVED.has(plural)) return undefined;
    this.parts.states.learn(object as KubernetesObject);
    return `${type} ${plural} ${this.parts.states.mask(keyOf(object as KubernetesObject))}`;
  }

  private adopted<T>(value: T): T {
    return this.parts.parse(encodeJson(value)) as T;
  }
}

/** Others may write at the same time, so the response must tell whether an update has changed anything after this revision. */
function isChange({ method }: RawCall, { status, body }: Reply, revision: number): boolean {
  if (status >= 300) return false;
  const { resourceVersion, deletionTimestamp } = (body as KubernetesObject | null)?.metadata ?? {};
  // An update that removes the last finalizer responds with the last stored version.
  const isUpdate = (method === 'PUT' || method === 'PATCH') && deletionTimestamp === undefined;
  return !isUpdate || Number(resourceVersion) > revision;
}

/** The operator has an `ApiError` class of its own, so it gets a refusal as an event. */
function asErrorEvent(error: unknown): WatchEvent[] {
  if (error instanceof ApiError) return [errorEvent(error)];
  throw error;
}

function errorReply(code: number): Reply {
  return { status: code, body: genericServerResponse(code).status as unknown as Reply['body'] };
}

function errorEvent({ status }: ApiError): WatchEvent {
  return { type: 'ERROR', object: status as unknown as WatchEvent['object'] };
}
