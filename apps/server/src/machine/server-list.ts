import {
  gatewayTls,
  readKnownServers,
  type ServerAddress,
  type ServerDirectory,
  storeUrl,
  withSelfFirst,
} from '#cluster';
import { delay, jsonEquals, systemClock } from '#machinery';
import { writeFileAtomically } from '#pki';
import { connectOperator, type StoreMember, type StoreOperator } from '#store';
import { type Logger } from '#telemetry';

const POLL_MS = 1_000;

/** A member that has never started has no name yet. */
export function serverOf({ name, peerUrls: [url = ''] }: StoreMember): ServerAddress {
  return { name, address: URL.canParse(url) ? new URL(url).hostname : '' };
}

/** The cluster's servers, which are the members of its store. Follows this server's member, and keeps a copy on the disk. */
export class ServerList {
  private onVoting: (() => void) | undefined;
  /** Resolves when this server's member votes, and so serves requests. */
  readonly voting = new Promise<void>((resolve) => (this.onVoting = resolve));
  private servers: readonly ServerAddress[];
  private operator: StoreOperator | undefined;
  private readonly listeners = new Set<() => void>();

  constructor(
    private readonly directory: ServerDirectory,
    private readonly self: ServerAddress,
    private readonly logger: Logger,
  ) {
    this.servers = readKnownServers(directory, self);
  }

  /** This server is the first. Includes servers that are down, and one that is catching up. */
  current(): readonly ServerAddress[] {
    return this.servers;
  }

  /** @returns a function that removes the listener, which must not throw */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  /** Resolves when `signal` aborts. */
  async follow(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.disconnect(), { once: true });
    while (!signal.aborted) {
      await this.update().catch((error: unknown) => {
        // The status reports a member that is down. The next connection has the current certificates.
        this.logger.debug({ err: error }, 'cannot list the members of the store');
        this.disconnect();
      });
      // Rejects only if the signal aborts, which ends the loop.
      await delay(systemClock, POLL_MS, signal).catch(() => undefined);
    }
    this.disconnect();
  }

  private async update(): Promise<void> {
    const { directory, self } = this;
    this.operator ??= await connectOperator({
      endpoint: storeUrl(self.address),
      tls: gatewayTls(directory, 'client'),
      clock: systemClock,
    });
    const members = await this.operator.memberList();
    const servers = withSelfFirst(
      members.map(serverOf).filter(({ name, address }) => name && address),
      self,
    );
    // A new member replays the history, in which others are missing or have not left yet.
    if (!members.some(({ name, isLearner }) => name === self.name && !isLearner)) return;
    this.onVoting?.();
    if (jsonEquals(servers, this.servers)) return;
    await writeFileAtomically(directory.serversFile, `${JSON.stringify(servers)}\n`);
    this.servers = servers;
    for (const listener of this.listeners) listener();
  }

  private disconnect(): void {
    this.operator?.close();
    this.operator = undefined;
  }
}
