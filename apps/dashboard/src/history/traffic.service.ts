import { type BeforeApplicationShutdown, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type BusSubscription, type Message } from '#bus';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type UsageReport, usageSubject } from '#bus/usage';
import { type DashboardConfig } from '../config';
import { type TrafficRate, TrafficRates } from './traffic-rates';

/** The current network traffic, which metrics.k8s.io does not have. */
@Injectable()
export class TrafficService implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private readonly rates = new TrafficRates();
  private subscription: BusSubscription | undefined;

  constructor(
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'bus'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  onApplicationBootstrap(): void {
    this.subscription = this.config.bus.subscribe(usageSubject(), (message) => this.receive(message));
  }

  beforeApplicationShutdown(): void {
    this.subscription?.close();
  }

  /** By the keys of `trafficKey`. */
  current(): ReadonlyMap<string, TrafficRate> {
    return this.rates.current(this.dependencies.clock.monotonic());
  }

  private receive({ subject, payload }: Message): void {
    const report = payload as UsageReport;
    // A node may only publish on its own subject, and cannot speak for others.
    if (usageSubject(report.node) === subject) this.rates.add(report, this.dependencies.clock.monotonic());
  }
}
