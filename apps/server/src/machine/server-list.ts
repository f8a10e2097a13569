import { Inject, Injectable } from '@nestjs/common';
import { gatewayTls, readKnownServers, type ServerAddress, storeUrl, withSelfFirst } from '#cluster';
import { writeFileAtomically } from '#host';
import { jsonEquals, scaleTimeout, systemClock } from '#machinery';
import { connectOperator, StoreError, type StoreOperator } from '#store';
import { type Logger } from '#telemetry';
import { Lifetime } from './lifetime';
import { LocalServer, LOGGER, serverOf } from './local-server';

const POLL_MS = scaleTimeout(1_000);
/** While the store has one member. A second one is a learner first, and needs some seconds to start. */
const ALONE_POLL_MS = Math.max(POLL_MS, 4_000);

/** The cluster's servers, which are the members of its store. Follows this server's member, and keeps a copy on the disk. */
@Injectable()
export class ServerList {
  private onVoting: (() => void) | undefined;
  /** Resolves when this server's member votes, and so serves requests. */
  readonly voting = new Promise<void>((resolve) => (this.onVoting = resolve));
  private servers: readonly ServerAddress[];
  private isAlone = false;
  private operator: StoreOperator | undefined;
  private readonly listeners = new Set<() => void>();

  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.servers = readKnownServers(local.directory, local.self);
  }

  /** This server is the first. Includes servers that are down, and one that is catching up. */
  current(): readonly ServerAddress[] {
    return this.servers;
  }

  /** @param listener must not throw */
  onChange(listener: () => void): void {
    this.listeners.add(listener);
  }

  /** Follows the store until the supervisor stops. */
  follow(): void {
    const run = (): Promise<void> =>
      this.update().catch((error: unknown) => {
        // The next connection has the current certificates.
        this.disconnect();
        // The status reports a member that is down.
        if (!(error instanceof StoreError)) throw error;
        this.logger.debug({ err: error }, 'cannot list the members of the store');
      });
    this.lifetime.signal.addEventListener('abort', () => this.disconnect(), { once: true });
    const task = this.lifetime.repeat({
      name: 'server-list',
      pauseMs: () => (this.isAlone ? ALONE_POLL_MS : POLL_MS),
      run,
    });
    void task.ended.then(() => this.disconnect());
  }

  private async update(): Promise<void> {
    const { directory, self } = this.local;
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
    this.isAlone = members.length === 1;
    if (jsonEquals(servers, this.servers)) return;
    await writeFileAtomically(directory.serversFile, `${JSON.stringify(servers)}\n`);
    this.servers = servers;
    for (const listener of this.listeners) listener();
  }

  private disconnect(): void {
    this.isAlone = false;
    this.operator?.close();
    this.operator = undefined;
  }
}
