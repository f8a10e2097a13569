import { detachValue } from '../src/detach-value';
import { storeErrors } from '../src/errors';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyValueStore,
  type LeaseStatus,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type StoreStatus,
  type TxnRequest,
  type TxnResponse,
  type Watch,
  type WatchHandler,
  WatchHandlerError,
  type WatchRequest,
} from '../src/key-value-store';
import { type Channel, type ClientMessage, decodeError, type Method, Outbox, type ServerMessage } from './messages';

interface Pending {
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

interface OpenWatch {
  readonly handler: WatchHandler;
  revision: number;
}

/**
 * A store in another process, which serves it with `serveStore`. Messages arrive in the order in which they are sent. A watch
 * therefore receives a write before its promise resolves, as with a store in this process.
 */
export class ChannelStore implements KeyValueStore {
  private readonly outbox: Outbox<ClientMessage>;
  private readonly pending = new Map<number, Pending>();
  private readonly watches = new Map<number, OpenWatch>();
  private lastId = 0;
  private isClosed = false;

  constructor(channel: Channel) {
    this.outbox = new Outbox(channel);
    channel.onMessage((messages) => (messages as readonly ServerMessage[]).forEach((message) => this.receive(message)));
  }

  async range(request: RangeRequest): Promise<RangeResponse> {
    const response = await this.call<RangeResponse>('range', request);
    return { ...response, kvs: response.kvs.map(detachValue) };
  }

  put(request: PutRequest): Promise<PutResponse> {
    return this.call('put', request);
  }

  deleteRange(request: DeleteRangeRequest): Promise<DeleteRangeResponse> {
    return this.call('deleteRange', request);
  }

  txn(request: TxnRequest): Promise<TxnResponse> {
    return this.call('txn', request);
  }

  compact(revision: number): Promise<void> {
    return this.call('compact', revision);
  }

  watch(request: WatchRequest, handler: WatchHandler): Watch {
    const id = ++this.lastId;
    const watch = { handler, revision: Math.max(0, (request.startRevision ?? 0) - 1) };
    if (this.isClosed) setImmediate(() => handler.onEnd(storeErrors.clientClosed()));
    else {
      this.watches.set(id, watch);
      this.outbox.add({ id, watch: request });
    }
    return {
      get revision() {
        return watch.revision;
      },
      cancel: () => this.cancelWatch(id),
    };
  }

  leaseGrant(ttl: number, id?: bigint): Promise<{ id: bigint; ttl: number }> {
    return this.call('leaseGrant', ttl, id);
  }

  leaseRevoke(id: bigint): Promise<void> {
    return this.call('leaseRevoke', id);
  }

  leaseKeepAlive(id: bigint): Promise<number> {
    return this.call('leaseKeepAlive', id);
  }

  leaseStatus(id: bigint): Promise<LeaseStatus> {
    return this.call('leaseStatus', id);
  }

  leases(): Promise<readonly bigint[]> {
    return this.call('leases');
  }

  status(): Promise<StoreStatus> {
    return this.call('status');
  }

  /** Resolves when this client's watches have all events that the serving process had at the time of the call. */
  catchUp(): Promise<void> {
    return this.request({ id: ++this.lastId, ping: true });
  }

  /** The store itself stays open. */
  close(): Promise<void> {
    this.isClosed = true;
    const error = storeErrors.clientClosed();
    for (const { reject } of this.pending.values()) reject(error);
    this.pending.clear();
    for (const [id, { handler }] of this.watches) {
      this.outbox.add({ id, cancel: true });
      handler.onEnd(error);
    }
    this.watches.clear();
    return Promise.resolve();
  }

  private call<Value>(method: Method, ...args: readonly unknown[]): Promise<Value> {
    return this.request({ id: ++this.lastId, method, args });
  }

  private request<Value>(message: ClientMessage): Promise<Value> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) return reject(storeErrors.clientClosed());
      this.pending.set(message.id, { resolve, reject });
      this.outbox.add(message);
    });
  }

  private cancelWatch(id: number): void {
    if (this.watches.delete(id)) this.outbox.add({ id, cancel: true });
  }

  private receive(message: ServerMessage): void {
    const { id } = message;
    const watch = this.watches.get(id);
    if ('batch' in message) {
      // Batches may still arrive after the watch was cancelled.
      if (watch === undefined) return;
      watch.revision = message.batch.revision;
      const events = message.batch.events.map((event) => ({ ...event, kv: detachValue(event.kv) }));
      try {
        watch.handler.onBatch({ ...message.batch, events });
      } catch (error) {
        this.cancelWatch(id);
        watch.handler.onEnd(new WatchHandlerError(error));
      }
      return;
    }
    if ('error' in message && watch !== undefined) {
      this.watches.delete(id);
      watch.handler.onEnd(decodeError(message.error));
      return;
    }
    const request = this.pending.get(id);
    this.pending.delete(id);
    if ('error' in message) request?.reject(decodeError(message.error));
    else request?.resolve(message.value as never);
  }
}
