import { type Timer } from '#machinery';
import { storeErrors } from '../src/errors';
import { type ConnectStoreOptions } from '../src/connect-options';
import { Connection } from './connection';

const READ_ENDPOINTS_MS = 5_000;

/**
 * The endpoints of one cluster. A working connection is used until it fails. Then all others are tried at once, and the
 * one that failed longest ago is preferred.
 */
export class Connections {
  private all: readonly Connection[];
  private reading: Timer | undefined;
  private isClosed = false;
  private readonly waiters = new Set<() => void>();

  /** @throws StoreError `invalid-argument` */
  constructor(
    private readonly options: ConnectStoreOptions,
    private readonly keepAliveMs: number,
  ) {
    const { endpoints } = options;
    if (endpoints.length === 0) throw storeErrors.invalid('a store needs at least one endpoint');
    this.all = endpoints.map((endpoint) => this.open(endpoint));
    this.followEndpoints();
  }

  get size(): number {
    return this.all.length;
  }

  /** How much longer requests wait for the only endpoint, because it may be restarting. */
  get restartWaitMs(): number {
    const [only] = this.all;
    if (this.size > 1 || only?.isReady !== false) return 0;
    return Math.max(0, only.respondedAt + (this.options.restartMs ?? 0) - this.options.clock.monotonic());
  }

  /** Returns a connection that is ready. Rejects with `unavailable` after `timeoutMs`, or with the signal's reason. */
  async ready(timeoutMs: number, signal: AbortSignal): Promise<Connection> {
    return this.best() ?? this.wait(timeoutMs, signal);
  }

  /** Marks an endpoint as failed, so that others are preferred. */
  failed(connection: Connection): void {
    connection.failedAt = this.options.clock.monotonic();
  }

  close(): void {
    this.isClosed = true;
    this.reading?.cancel();
    for (const connection of this.all) connection.close();
  }

  private open(endpoint: string): Connection {
    return new Connection(endpoint, this.options.tls, this.options.clock, this.keepAliveMs, () => this.wakeWaiters());
  }

  private wakeWaiters(): void {
    for (const wake of [...this.waiters]) wake();
  }

  private followEndpoints(): void {
    const { readEndpoints, logger } = this.options;
    if (readEndpoints === undefined || this.isClosed) return;
    this.reading = this.options.clock.setTimer(READ_ENDPOINTS_MS, () => {
      void readEndpoints()
        .then((endpoints) => this.replaceEndpoints(endpoints))
        .catch((error: unknown) => logger.warn({ err: error }, 'cannot update the endpoints of the store'))
        .finally(() => this.followEndpoints());
    });
  }

  private replaceEndpoints(endpoints: readonly string[]): void {
    if (this.isClosed || endpoints.length === 0) return;
    const before = this.all;
    this.all = endpoints.map((endpoint) => before.find((one) => one.endpoint === endpoint) ?? this.open(endpoint));
    for (const connection of before) if (!this.all.includes(connection)) connection.close();
    this.wakeWaiters();
  }

  private best(): Connection | undefined {
    const [first] = this.all;
    if (this.options.prefersFirstEndpoint === true) {
      if (first?.isReady === true) return first;
      first?.connect();
    }
    let best: Connection | undefined;
    for (const connection of this.all) {
      if (connection.isReady && (best === undefined || connection.failedAt < best.failedAt)) best = connection;
    }
    // Keep connecting to the others while the best connection has failed before.
    if (best === undefined || best.failedAt > -Infinity) for (const connection of this.all) connection.connect();
    return best;
  }

  private wait(timeoutMs: number, signal: AbortSignal): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        timer.cancel();
        this.waiters.delete(wake);
        signal.removeEventListener('abort', abort);
      };
      const wake = (): void => {
        const best = this.best();
        if (best === undefined) return;
        end();
        resolve(best);
      };
      const abort = (): void => {
        end();
        reject(signal.reason as Error);
      };
      const timer = this.options.clock.setTimer(timeoutMs, () => {
        end();
        reject(storeErrors.unreachable(this.all.map(({ endpoint }) => endpoint)));
      });
      if (signal.aborted) return abort();
      this.waiters.add(wake);
      signal.addEventListener('abort', abort, { once: true });
    });
  }
}
