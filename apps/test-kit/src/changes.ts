import { type KeyValueStore } from '#store';
import { timerMs } from './duration';

/** Notifies about changes of the store. */
export class Changes {
  private reached = 0;
  private readonly waiting = new Set<(hasChanged: boolean) => void>();
  private readonly watch;

  /** @param onChange called after each write */
  constructor(store: KeyValueStore, onChange: () => void) {
    this.watch = store.watch(
      { key: '\0', rangeEnd: '\0' },
      {
        onBatch: ({ revision }) => {
          this.reached = revision;
          onChange();
          this.wake(true);
        },
        // The store is closed.
        onEnd: () => undefined,
      },
    );
  }

  get revision(): number {
    return this.reached;
  }

  /** Whether a call of `after` is pending. */
  get isAwaited(): boolean {
    return this.waiting.size > 0;
  }

  /** Ends the pending calls of `after` as if their time were up. */
  timeOut(): void {
    this.wake(false);
  }

  /** Resolves to true when the store has a later revision, or to false after `ms` of real time. */
  after(revision: number, ms: number): Promise<boolean> {
    if (this.reached > revision) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (hasChanged: boolean): void => {
        clearTimeout(limit);
        this.waiting.delete(end);
        resolve(hasChanged);
      };
      const limit = setTimeout(() => end(false), timerMs(ms));
      this.waiting.add(end);
    });
  }

  /** Ends the watch. Pending `after` calls resolve to true, so that their callers check the state once more. */
  stop(): void {
    this.watch.cancel();
    this.reached++;
    this.wake(true);
  }

  private wake(hasChanged: boolean): void {
    for (const end of [...this.waiting]) end(hasChanged);
  }
}
