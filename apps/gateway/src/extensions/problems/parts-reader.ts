import { Inject, Injectable } from '@nestjs/common';
import { type Bus } from '#bus';
import { type PartsReport, type ReplicaState } from '#bus/usage';
import { type ObjectClient } from '#client';
import { type LeaderElector } from '#controller';
import { type Clock, SharedRead } from '#machinery';
import { readVersion } from '#process';
import { type KeyValueStore } from '#store';
import { type GatewayConfig } from '../../config';
import { CacheFeed } from '../../core/cache/cache-feed';
import { type ClusterParts } from '../../core/cluster-parts';
import { GatewayStatus } from '../../core/gateway-status';
import { ResourceTable } from '../../core/resources/resource-table';
import { BUS, CLIENT, CLOCK, CLUSTER_PARTS, CONFIG, ELECTOR, STORE } from '../../core/tokens';
import { NodeConnection } from '../proxy/node-connection';

/** A little less than the dashboard's pause between requests, so that more viewers cause hardly more probes than one. */
const KEEP_MS = 1_900;

/** Reads the state of the control plane's parts. It probes only when somebody asks, and callers share the probes. */
@Injectable()
export class PartsReader {
  private readonly report: SharedRead<PartsReport>;
  private readonly startedAt: number;
  private readonly version = readVersion();

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLUSTER_PARTS) private readonly parts: ClusterParts,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(BUS) private readonly bus: Bus,
    @Inject(ELECTOR) private readonly elector: LeaderElector,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly feed: CacheFeed,
    private readonly status: GatewayStatus,
    private readonly table: ResourceTable,
    private readonly agents: NodeConnection,
  ) {
    this.report = new SharedRead(KEEP_MS, () => this.probe(), clock);
    this.startedAt = clock.monotonic();
  }

  // Only the gateway that has started the workers is on the bus, and can reach the other parts.

  readParts(): Promise<PartsReport> {
    return this.config.shared?.askParent?.('parts') ?? this.report.get();
  }

  async readOwnState(): Promise<ReplicaState> {
    if (this.config.shared?.askParent !== undefined) return this.config.shared.askParent('state');
    return {
      ...this.bus.readTraffic?.(),
      time: this.clock.now(),
      version: this.version,
      isLeading: this.elector.isLeading?.(),
      revision: this.feed.revision,
      problems: this.status.problems(),
    };
  }

  private async probe(): Promise<PartsReport> {
    const { config, parts, client, store, table, agents, clock } = this;
    const { probeParts } = await import('./probe-parts.js');
    const times = { uptimeMs: clock.monotonic() - this.startedAt, now: () => clock.now() };
    return probeParts({ config, parts, client, store, table, agents, ownState: await this.readOwnState(), ...times });
  }
}
