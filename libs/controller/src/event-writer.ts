import { setMaxListeners } from 'node:events';
import { type ObjectClient } from '#client';
import { delay, hasReason } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { concurrencyFor, EventThrottle } from './event-throttle';

export interface EventWriterOptions extends BaseDependencies {
  readonly client: ObjectClient;
  /** The component that reports the events. */
  readonly component: string;
  /** The node on which the component runs. */
  readonly host?: string | undefined;
  /** How many events may wait to be written. Further ones are dropped. Default 30,000. */
  readonly queueLimit?: number;
  /** Limits concurrent writes across the recorders that share it. Default: this recorder has its own. */
  readonly throttle?: EventThrottle;
}

/** Writes one event. */
export interface EventWrite {
  readonly reason: string | undefined;
  create(): Promise<unknown>;
  /** Updates the stored event instead. If that has expired, `create` is called. */
  readonly patch?: (() => Promise<unknown>) | undefined;
  /** Called if the event could not be written. */
  onFailure?(): void;
}

const attempts = 5;
/** Enough for a burst of 10,000 pods, each of which fails to be scheduled before it is assigned. An event takes about 1 KB. */
const defaultQueueLimit = 30_000;

/**
 * Starts the writes of events in order: one at a time, or in batches while many are waiting. An update of an event starts when all
 * earlier writes have ended. Never rejects, never blocks.
 */
export class EventWriter {
  private readonly queue: EventWrite[] = [];
  private readonly controller = new AbortController();
  private readonly throttle: EventThrottle;
  private writing: Promise<void> | undefined;
  private dropped = 0;

  constructor(private readonly options: EventWriterOptions) {
    this.throttle = options.throttle ?? new EventThrottle();
    // Each write of a batch may wait for a retry, which Node would report as a leak.
    setMaxListeners(0, this.controller.signal);
  }

  get isStopped(): boolean {
    return this.controller.signal.aborted;
  }

  add(write: EventWrite): void {
    if (this.isStopped) return;
    const { queueLimit = defaultQueueLimit, component, logger } = this.options;
    if (this.queue.length >= queueLimit) {
      write.onFailure?.();
      if (this.dropped++ % 1000 === 0) logger.warn({ component, dropped: this.dropped }, 'too many events, dropping');
      return;
    }
    this.queue.push(write);
    this.throttle.backlog++;
    this.writing ??= this.drain();
  }

  /** Waits for the writes in progress. Queued events are lost. */
  async stop(): Promise<void> {
    this.controller.abort(new Error('stopped'));
    await this.writing;
  }

  private async drain(): Promise<void> {
    // Yields first, so that recording an event does not delay the reconciler.
    await Promise.resolve();
    while (this.queue.length > 0 && !this.isStopped) {
      await Promise.all(this.takeBatch().map((write) => this.throttle.run(() => this.write(write))));
    }
    this.throttle.backlog -= this.queue.splice(0).length;
    this.writing = undefined;
  }

  /** Only the first write of a batch may be an update, because the event that it updates may be in the same batch. */
  private takeBatch(): EventWrite[] {
    const limit = Math.min(this.queue.length, concurrencyFor(this.queue.length));
    let count = 1;
    while (count < limit && this.queue[count]?.patch === undefined) count++;
    this.throttle.backlog -= count;
    return this.queue.splice(0, count);
  }

  private async write(write: EventWrite): Promise<void> {
    if (this.isStopped) return;
    const { clock, random, logger } = this.options;
    const { signal } = this.controller;
    let { patch } = write;
    for (let attempt = 1; ; attempt++) {
      try {
        await (patch ?? write.create)();
        return;
      } catch (error) {
        if (patch !== undefined && hasReason(error, 'NotFound')) {
          patch = undefined;
          continue;
        }
        const isFinal = hasReason(error, 'AlreadyExists', 'Invalid', 'Forbidden', 'NotFound', 'BadRequest');
        if (isFinal || attempt >= attempts || signal.aborted) {
          write.onFailure?.();
          logger.debug({ err: error, reason: write.reason }, 'event not written');
          return;
        }
        await delay(clock, 100 * 2 ** attempt * (0.5 + random() / 2), signal).catch(() => undefined);
      }
    }
  }
}
