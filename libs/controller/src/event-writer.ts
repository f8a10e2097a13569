import { type ObjectClient } from '#client';
import { type Clock, delay, hasReason, Semaphore } from '#machinery';
import { type Logger } from '#telemetry';

export interface EventWriterOptions {
  readonly client: ObjectClient;
  /** The component that reports the events. */
  readonly component: string;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  /** How many events may wait to be written. Further ones are dropped. Default 30,000. */
  readonly queueLimit?: number;
  /** Limits concurrent writes across the recorders that share it. Default: this recorder has its own. */
  readonly semaphore?: Semaphore;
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

/** Writes events one at a time, in order. Never rejects, never blocks. */
export class EventWriter {
  private readonly queue: EventWrite[] = [];
  private readonly controller = new AbortController();
  private readonly semaphore: Semaphore;
  private writing: Promise<void> | undefined;
  private dropped = 0;

  constructor(private readonly options: EventWriterOptions) {
    this.semaphore = options.semaphore ?? new Semaphore(1);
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
    this.writing ??= this.drain();
  }

  /** Waits for the write in progress. Queued events are lost. */
  async stop(): Promise<void> {
    this.controller.abort(new Error('stopped'));
    await this.writing;
  }

  private async drain(): Promise<void> {
    // Yields first, so that recording an event does not delay the reconciler.
    await Promise.resolve();
    for (let next = this.queue.shift(); next !== undefined && !this.isStopped; next = this.queue.shift()) {
      const write = next;
      await this.semaphore.run(async () => {
        if (!this.isStopped) await this.write(write);
      });
    }
    this.writing = undefined;
  }

  private async write(write: EventWrite): Promise<void> {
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
