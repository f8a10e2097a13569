import { join } from 'node:path';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { readPrivateFile, writeFileAtomically } from '#host';
import { jsonEquals, Semaphore, UserError } from '#machinery';
import { type Ledger, operations, type PeerState } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { askServer } from '../../machine/supervisor-client';
import { mergeLedgers } from './ledger';

/** Chooses the server that sends alerts, and shares the ledger. It does not use the store, so it works without a majority. */
@Injectable()
export class AlertPeers implements OnModuleInit {
  role: PeerState['role'];
  ledger: Ledger | undefined;
  private readonly file: string;
  private readonly writes = new Semaphore(1);

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    const { alertUrlFile, heartbeatUrlFile } = local.config.options;
    this.role = (alertUrlFile ?? heartbeatUrlFile) === undefined ? 'off' : 'standby';
    this.file = join(local.directory.server, 'alerts.json');
  }

  async onModuleInit(): Promise<void> {
    try {
      const text = await readPrivateFile(this.file);
      if (text !== undefined) this.ledger = JSON.parse(text) as Ledger;
    } catch (error) {
      this.logger.warn({ err: error }, `cannot read ${this.file}, so alerts may be sent again`);
    }
  }

  /** The sender keeps its role while it responds. Without a sender, or among several, the first name wins. */
  async elect(): Promise<void> {
    const all = [...(await this.exchange()), this.state()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const sender = all.find(({ role }) => role === 'sender') ?? all.find(({ role }) => role === 'standby');
    this.role = sender?.name === this.local.self.name ? 'sender' : 'standby';
  }

  /** Records what the receiver has accepted, on this server and on all that respond. */
  async record(delivered: Ledger): Promise<void> {
    await this.merge(delivered);
    await this.exchange();
  }

  async respond({ name, ledger }: PeerState): Promise<PeerState> {
    // A removed server still has valid certificates, and believes that the majority is lost.
    if (!this.servers.current().some((server) => server.name === name))
      throw new UserError(`${name} is not a server of this cluster`);
    await this.merge(ledger);
    return this.state();
  }

  private state(): PeerState {
    return { name: this.local.self.name, role: this.role, ledger: this.ledger };
  }

  private async exchange(): Promise<PeerState[]> {
    const [, ...others] = this.servers.current();
    const responses = await Promise.allSettled(
      others.map(({ address }) => askServer(this.local.directory, address, operations.alerts.exchange, this.state())),
    );
    // Failed requests are ignored here, because `nestor status` already reports unreachable servers.
    const peers = responses.flatMap((response) => (response.status === 'fulfilled' ? response.value : []));
    for (const { ledger } of peers) await this.merge(ledger);
    return peers;
  }

  private async merge(other: Ledger | undefined): Promise<void> {
    const merged = mergeLedgers(this.ledger, other);
    if (jsonEquals(merged, this.ledger)) return;
    this.ledger = merged;
    // A full disk must not stop the alert that reports it.
    await this.writes
      .run(() => writeFileAtomically(this.file, JSON.stringify(this.ledger)))
      .catch((err: unknown) => this.logger.warn({ err }, `cannot write ${this.file}, so a restart may repeat alerts`));
  }
}
