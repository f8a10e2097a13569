import { type ObjectClient } from '#client';

/** Refuses new requests once the signal has aborted. The signal also ends the watches, so a waiting engine reads, and is refused. */
export class AbortableClient {
  readonly client: ObjectClient;
  private readonly pending = new Set<Promise<unknown>>();
  private isClosed = false;

  constructor(
    inner: ObjectClient,
    watch: NonNullable<ObjectClient['watch']>,
    private readonly signal: AbortSignal,
  ) {
    this.client = {
      get: (...call) => this.track(() => inner.get(...call)),
      list: (...call) => this.track(() => inner.list(...call)),
      create: (...call) => this.track(() => inner.create(...call)),
      update: (...call) => this.track(() => inner.update(...call)),
      patch: (...call) => this.track(() => inner.patch(...call)),
      delete: (...call) => this.track(() => inner.delete(...call)),
      deleteCollection: (...call) => this.track(() => inner.deleteCollection(...call)),
      createSubresource: (...call) => this.track(() => inner.createSubresource(...call)),
      raw: (call) => this.track(() => inner.raw(call)),
      watch: (resource, selection, onChange, own) =>
        watch(resource, selection, onChange, AbortSignal.any([own, signal])),
    };
  }

  /** Resolves when no request is under way, so that no write of this release can follow one of the next. */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled(this.pending);
  }

  private async track<T>(send: () => Promise<T>): Promise<T> {
    this.signal.throwIfAborted();
    if (this.isClosed) throw new Error('the task of this release has ended');
    const request = send();
    this.pending.add(request);
    return request.finally(() => this.pending.delete(request));
  }
}
