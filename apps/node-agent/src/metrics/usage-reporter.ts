import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Bus } from '#bus';
import { type Usage, type UsageReport, usageSubject } from '#bus/usage';
import { type Clock, PeriodicTask, untilNextPeriod } from '#machinery';
import { type ContainerRuntime, type ResourceStats } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { BUS, CLOCK, CONFIG, LOGGER, RANDOM, RUNTIME } from '../tokens';
import { measureTraffic } from './traffic';

/** The default of metrics-server's `--metric-resolution`. */
const intervalMs = 15_000;
/** Traffic takes longer to measure, so only one in four reports has it. */
const reportsPerTraffic = 4;

/** Publishes the usage of the node and its containers every 15 s, and the network traffic every minute. */
@Injectable()
export class UsageReporter implements OnApplicationBootstrap, OnModuleDestroy {
  /** Undefined until the first report. */
  last: UsageReport | undefined;
  private readonly task: PeriodicTask;
  private hasFailed = false;
  private reports = 0;

  constructor(
    @Inject(CONFIG) private readonly config: Pick<NodeConfig, 'nodeName' | 'usesHostFilesystem'>,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(BUS) private readonly bus: Pick<Bus, 'publish'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    // Machines measure the same window. Otherwise work that moves between pods counts twice or not at all, which misleads autoscalers.
    const pauseMs = config.usesHostFilesystem ? () => untilNextPeriod(clock, intervalMs) : intervalMs;
    this.task = new PeriodicTask(clock, pauseMs, () => this.report());
  }

  /** Simulated nodes begin at a random moment of the interval, so that the many in one process do not report at once. */
  onApplicationBootstrap(): void {
    this.task.start(this.config.usesHostFilesystem ? undefined : this.random() * intervalMs);
  }

  onModuleDestroy(): Promise<void> {
    return this.task.stop();
  }

  private async report(): Promise<void> {
    try {
      const report = await this.measure();
      this.bus.publish(usageSubject(report.node), report);
      this.last = report;
      this.hasFailed = false;
    } catch (error) {
      // A stopped engine is logged once, not every 15 s.
      if (!this.hasFailed) this.logger.warn({ err: error }, 'cannot report the usage of the node');
      this.hasFailed = true;
    }
  }

  private async measure(): Promise<UsageReport> {
    const { config, runtime, clock } = this;
    const hasTraffic = this.reports++ % reportsPerTraffic === 0 && config.usesHostFilesystem;
    const [machine, containers, traffic] = await Promise.all([
      runtime.machineStats(),
      runtime.stats(),
      hasTraffic ? measureTraffic(runtime, clock) : undefined,
    ]);
    return {
      node: config.nodeName,
      machine: usageOf(machine),
      containers: containers.map((stats) => ({
        namespace: stats.pod.namespace,
        pod: stats.pod.name,
        podUid: stats.pod.uid,
        container: stats.name,
        ...usageOf(stats),
      })),
      ...(traffic === undefined ? {} : { traffic }),
    };
  }
}

function usageOf({ timestamp, startedAt, cpuNanoseconds, memoryWorkingSetBytes }: ResourceStats): Usage {
  return { time: timestamp, startTime: startedAt, cpuNanoseconds, workingSetBytes: memoryWorkingSetBytes };
}
