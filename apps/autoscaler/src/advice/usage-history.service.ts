import { Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type Namespace, type Pod, resources } from '#api';
import { InjectClock, type Lister, InjectLister } from '#controller';
import { type Clock, type Timer } from '#machinery';
import { incarnationOf } from '#teams';
import { UsageService } from '../usage/usage.service';
import { UsageHistory, type WorkloadHistory } from './usage-history';

/** As the Vertical Pod Autoscaler's recommender. */
const intervalMs = 60_000;

/** Observes the usage of all workloads once a minute. */
@Injectable()
export class UsageHistoryService implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly history = new UsageHistory((name) => incarnationOf(this.namespaces.get('', name)));
  private timer: Timer | undefined;

  constructor(
    private readonly usage: UsageService,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.pods) private readonly pods: Lister<Pod>,
    @InjectLister(resources.namespaces) private readonly namespaces: Lister<Namespace>,
  ) {}

  onApplicationBootstrap(): void {
    this.schedule();
  }

  onApplicationShutdown(): void {
    this.timer?.cancel();
  }

  /** Includes the present usage, so that there is a result soon after the start. */
  list(namespace?: string): readonly WorkloadHistory[] {
    this.observe();
    return this.history.list(namespace);
  }

  private schedule(): void {
    this.timer = this.clock.setTimer(intervalMs, () => {
      this.observe();
      this.schedule();
    });
  }

  private observe(): void {
    const usageOf = ({ metadata, spec }: Parameters<Parameters<UsageHistory['observe']>[1]>[0]) => {
      const { namespace = '', name = '', uid = '' } = metadata ?? {};
      return this.usage.pod({ namespace, name, uid, node: spec?.nodeName ?? '' });
    };
    this.history.observe(this.pods.list(), usageOf, this.clock.monotonic());
  }
}
