import { Injectable } from '@nestjs/common';
import { InjectClock } from '#controller';
import { type UsageReport } from '#bus/usage';
import { type Clock } from '#machinery';
import { type UsageRate } from './usage-rate';
import { type PodReference, type PodUsage, UsageStore } from './usage-store';

/** The current CPU and memory usage of nodes and pods, from the reports of the node agents. */
@Injectable()
export class UsageService {
  private readonly store = new UsageStore();

  constructor(@InjectClock() private readonly clock: Clock) {}

  /** @returns undefined if the node has not reported twice, or not for some time */
  node(name: string): UsageRate | undefined {
    return this.store.node(name, this.clock.monotonic());
  }

  /** @returns undefined as for nodes, and for pods that have just started */
  pod(pod: PodReference): PodUsage | undefined {
    return this.store.pod(pod, this.clock.monotonic());
  }

  add(report: UsageReport): void {
    this.store.add(report, this.clock.monotonic());
  }
}
