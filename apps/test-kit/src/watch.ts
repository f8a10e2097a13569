/// <reference lib="esnext.disposable" preserve="true" />
import { type DeepReadonly } from '#machinery';
import { type HostWatch } from './contract';
import { take } from './take';

export interface ObjectChange<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly object: DeepReadonly<T>;
}

/** The events of an open watch, in order. Leaving a `for await` loop does not end it, so a later loop continues there. */
export class Watch<T> implements AsyncIterable<ObjectChange<T>>, Disposable {
  constructor(private readonly host: HostWatch) {}

  /** Waits for the next event. Rejects if the watch has ended. */
  async next(): Promise<ObjectChange<T>> {
    for await (const event of this) return event;
    throw new Error('the watch has ended: it was stopped, its cluster was stopped, or its CRD was changed');
  }

  async *[Symbol.asyncIterator](): AsyncIterator<ObjectChange<T>> {
    for (;;) {
      const event = await take<ObjectChange<T> | undefined>(this.host.next());
      if (event === undefined) return;
      yield event;
    }
  }

  /** Ends the watch and its loops. `cluster.stop` does it, too. */
  stop(): void {
    this.host.stop();
  }

  [Symbol.dispose](): void {
    this.stop();
  }
}
