import { joinHostPort } from '#machinery';
import { type Address } from '#process';

/**
 * `ready` backends get new connections. `draining` ones (not ready, or slow to respond) keep their existing connections only.
 * Connections of `dead` ones (no response) are closed.
 */
export type BackendState = 'ready' | 'draining' | 'dead';

/** The backends with their states according to the last checks. The initial state is `draining`. */
export class Backends<T extends object> {
  private readonly states = new Map<T, BackendState>();
  private turn = 0;

  constructor(private readonly all: readonly T[]) {
    for (const backend of all) this.states.set(backend, 'draining');
  }

  /** How many are ready. */
  available(): number {
    return this.all.filter((backend) => this.state(backend) === 'ready').length;
  }

  state(backend: T): BackendState {
    return this.states.get(backend) ?? 'dead';
  }

  /** @returns whether the state has changed */
  mark(backend: T, state: BackendState): boolean {
    const hasChanged = this.state(backend) !== state;
    this.states.set(backend, state);
    return hasChanged;
  }

  /**
   * The order in which to try backends for the next connection: the ready ones round robin, then the others, since the last check may be
   * out of date.
   */
  order(): T[] {
    const ready = this.all.filter((backend) => this.state(backend) === 'ready');
    const others = this.all.filter((backend) => this.state(backend) !== 'ready');
    if (ready.length === 0) return others;
    const first = this.turn++ % ready.length;
    return [...ready.slice(first), ...ready.slice(0, first), ...others];
  }
}

export function addressText({ host, port }: Address): string {
  return joinHostPort(host, port);
}
