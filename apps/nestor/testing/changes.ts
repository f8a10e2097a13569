import { type KeyValueStore } from '#store';
import { timerMs } from './duration';

/** Notifies about changes of the store. */
export class Changes {
  private reached = 0;
  private readonly waiting = new Set<() => void>();
  private readonly watch;

  /** @param onChange called after each write */
  constructor(store: KeyValueStore, onChange: () => void) {
    this.watch = store.watch(
      { key: '\0', rangeEnd: '\0' },
      {
        onBatch: ({ revision }) => {
          this.reached = revision;
          onChange();
          for (const wake of [...this.waiting]) wake();
        },
        // The store is closed.
        onEnd: () => undefined,
      },
    );
  }

  get revision(): number {
    return this.reached;
  }

  /** Resolves to true when the store has a later revision, or to false after `ms` of real time. */
  after(revision: number, ms: number): Promise<boolean> {
    if (this.reached > revision) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (hasChanged: boolean): void => {
        clearTimeout(limit);
        this.waiting.delete(wake);
        resolve(hasChanged);
      };
      const wake = (): void => end(true);
      const limit = setTimeout(() => end(false), timerMs(ms));
      this.waiting.add(wake);
    });
  }

  /** Ends the watch. Pending `after` calls resolve to true, so that their callers check the state once more. */
  stop(): void {
    this.watch.cancel();
    this.reached++;
    for (const wake of [...this.waiting]) wake();
  }
}
