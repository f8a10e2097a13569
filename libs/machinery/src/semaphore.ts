import { getOrCreate } from './maps';

/** Limits how many tasks run at the same time. The others wait and start in the order in which they arrived. */
export class Semaphore {
  private readonly waiting: (() => void)[] = [];

  constructor(private free: number) {}

  /** Runs the task when a place is free. Settles with the task's result. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.free > 0) this.free--;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.free++;
      else next();
    }
  }
}

/** Runs tasks with the same key one after the other, in the order of their arrival, and others concurrently. */
export class KeyedMutex {
  private readonly entries = new Map<string, { readonly semaphore: Semaphore; users: number }>();

  /** Settles with the task's result. */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const entry = getOrCreate(this.entries, key, () => ({ semaphore: new Semaphore(1), users: 0 }));
    entry.users++;
    try {
      return await entry.semaphore.run(work);
    } finally {
      if (--entry.users === 0) this.entries.delete(key);
    }
  }
}
