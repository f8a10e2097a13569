/**
 * Limits the number of open connections. A connection beyond the limit evicts the longest idle one of the source with the most connections, so
 * that a client with many connections evicts its own, not other clients' connections.
 */
export class ConnectionTable<T> {
  /** Source by connection; the most recently active connection is last. */
  private readonly sources = new Map<T, string>();

  constructor(private readonly limit: number) {}

  /** Adds a connection. @returns the evicted one, already removed from the table; the caller closes it */
  add(connection: T, source: string): T | undefined {
    const victim = this.sources.size < this.limit ? undefined : this.victim();
    if (victim !== undefined) this.sources.delete(victim);
    this.sources.set(connection, source);
    return victim;
  }

  /** Marks the connection as active. */
  touch(connection: T): void {
    const source = this.sources.get(connection);
    if (source === undefined) return;
    this.sources.delete(connection);
    this.sources.set(connection, source);
  }

  delete(connection: T): void {
    this.sources.delete(connection);
  }

  all(): T[] {
    return [...this.sources.keys()];
  }

  private victim(): T | undefined {
    const counts = new Map<string, number>();
    for (const source of this.sources.values()) counts.set(source, (counts.get(source) ?? 0) + 1);
    const most = Math.max(...counts.values());
    for (const [connection, source] of this.sources) if (counts.get(source) === most) return connection;
    return undefined;
  }
}
