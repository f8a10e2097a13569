import { Injectable } from '@nestjs/common';
import { LoopSupervisor } from '#controller';
import { CacheFeed } from './cache/cache-feed';

/** State of the running gateway that several modules need. */
@Injectable()
export class GatewayStatus {
  /** `<host>:<port>` at which clients reach the gateway; '' before it listens. */
  address = '';
  /** Makes `/readyz` fail. */
  isStopping = false;

  constructor(
    private readonly feed: CacheFeed,
    private readonly supervisor: LoopSupervisor,
  ) {}

  /** Why the watch caches are outdated, or their events are not published. */
  problems(): string[] {
    return [...this.feed.problems(), ...this.supervisor.problems()];
  }
}
