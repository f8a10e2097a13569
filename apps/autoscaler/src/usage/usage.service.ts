import { Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { type BusSubscription, type Message } from '#bus';
import { InjectClock, InjectConfig } from '#controller';
import { type UsageReport, usageSubject } from '#bus/usage';
import { type Clock } from '#machinery';
import { type AutoscalerConfig } from '../config';
import { type UsageRate } from './usage-rate';
import { type PodReference, type PodUsage, UsageStore } from './usage-store';

/** The current CPU and memory usage of nodes and pods, from the reports of the node agents. */
@Injectable()
export class UsageService implements OnModuleInit, OnApplicationShutdown {
  private readonly store = new UsageStore();
  private subscription: BusSubscription | undefined;

  constructor(
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() private readonly config: AutoscalerConfig,
  ) {}

  onModuleInit(): void {
    this.subscription = this.config.bus?.subscribe(usageSubject(), (message) => this.receive(message));
  }

  onApplicationShutdown(): void {
    this.subscription?.close();
  }

  /** @returns undefined if the node has not reported twice, or not for some time */
  node(name: string): UsageRate | undefined {
    return this.store.node(name, this.clock.monotonic());
  }

  /** @returns undefined as for nodes, and for pods that have just started */
  pod(pod: PodReference): PodUsage | undefined {
    return this.store.pod(pod, this.clock.monotonic());
  }

  private receive({ subject, payload }: Message): void {
    const report = payload as UsageReport;
    // A node may only publish on its own subject, and cannot speak for others.
    if (usageSubject(report.node) === subject) this.store.add(report, this.clock.monotonic());
  }
}
