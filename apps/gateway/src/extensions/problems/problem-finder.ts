import { Inject, Injectable, Optional } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { type Problem } from '#diagnosis';
import { type Clock, SharedRead } from '#machinery';
import { type KeyValueStore } from '#store';
import { type GatewayConfig } from '../../config';
import { CLIENT, CLOCK, CLUSTER_PARTS, CONFIG, SERVERS, STORE } from '../../core/tokens';
import type { ServersHandler } from '../servers/servers-handler';
import { type ClusterParts } from '../../core/cluster-parts';

const KEEP_MS = 1_000;

/** Finds what is wrong with the cluster itself. It checks only when somebody asks, and callers share a check. */
@Injectable()
export class ProblemFinder {
  private readonly problems: SharedRead<readonly Problem[]>;
  private readonly startedAt: number;

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLUSTER_PARTS) private readonly parts: ClusterParts,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(CLOCK) private readonly clock: Clock,
    @Optional() @Inject(SERVERS) private readonly servers?: ServersHandler,
  ) {
    this.problems = new SharedRead(KEEP_MS, () => this.check(), clock);
    this.startedAt = clock.monotonic();
  }

  find(): Promise<readonly Problem[]> {
    return this.problems.get();
  }

  private async check(): Promise<readonly Problem[]> {
    const { config, parts, client, store, clock, servers } = this;
    if (servers !== undefined) return servers.readProblems();
    // Only the gateway that has started the workers can reach the other parts.
    if (config.shared?.askParent !== undefined) return config.shared.askParent('problems');
    const { checkParts } = await import('./check-parts.js');
    return checkParts({ parts, client, store, uptimeMs: clock.monotonic() - this.startedAt, now: () => clock.now() });
  }
}
