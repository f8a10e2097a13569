import { eventually } from '../../tools/eventually';
import { type ChaosMember } from './chaos-cluster';
import { Observer } from './observer';

/** One observer per member. Observers of removed members keep what they have seen. */
export class Observers {
  readonly all: Observer[] = [];
  private readonly watching = new Map<string, Observer>();

  /** The newest revision that every observer has seen. */
  get seen(): number {
    return Math.min(...[...this.watching.values()].map(({ revision }) => revision));
  }

  /** @param from the first revision that is certainly not compacted */
  join({ name, store }: ChaosMember, from: number): void {
    const observer = new Observer(name, store, from);
    this.all.push(observer);
    this.watching.set(name, observer);
  }

  leave({ name }: ChaosMember): void {
    this.watching.get(name)?.stop();
    this.watching.delete(name);
  }

  /** Resolves when all observers have seen the revision, or found a violation. */
  async finish(revision: number): Promise<void> {
    await eventually(() => {
      for (const observer of this.watching.values()) {
        if (observer.violations.length === 0 && observer.revision < revision)
          throw new Error(`${observer.name} has seen ${observer.revision} of ${revision}`);
      }
    }, 60_000);
    for (const observer of this.watching.values()) observer.stop();
  }
}
