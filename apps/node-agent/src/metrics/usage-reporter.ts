import { type Bus } from '#bus';
import { type Clock, type Timer } from '#machinery';
import { type ContainerRuntime, type ResourceStats } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeTraffic, type Usage, type UsageReport, usageSubject } from '#bus/usage';

/** The default of metrics-server's `--metric-resolution`. */
const intervalMs = 15_000;
/** Traffic takes longer to measure, so only one in four reports has it. */
const reportsPerTraffic = 4;

export interface UsageReporterOptions {
  readonly nodeName: string;
  readonly runtime: Pick<ContainerRuntime, 'stats' | 'machineStats'>;
  readonly bus: Pick<Bus, 'publish'>;
  readonly clock: Clock;
  /** 0 ≤ x < 1. */
  readonly random: () => number;
  readonly logger: Logger;
  /** Measures the network traffic. Absent on simulated nodes. */
  readonly traffic?: () => Promise<NodeTraffic>;
}

/** Publishes the usage of the node and its containers every 15 s, and the network traffic every minute. */
export class UsageReporter {
  private timer: Timer | undefined;
  private reporting: Promise<void> | undefined;
  private hasFailed = false;
  private isStopped = false;
  private published: UsageReport | undefined;
  private reports = 0;

  constructor(private readonly options: UsageReporterOptions) {}

  /** The last report. Undefined until the first one. */
  get last(): UsageReport | undefined {
    return this.published;
  }

  /** The first report comes at a random moment of the interval, so that the nodes of a process do not report at once. */
  start(): void {
    this.schedule(this.options.random() * intervalMs);
  }

  /** Resolves when a report that has begun is complete. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.reporting;
  }

  private schedule(afterMs: number): void {
    if (this.isStopped) return;
    this.timer = this.options.clock.setTimer(afterMs, () => {
      this.reporting = this.report().finally(() => this.schedule(intervalMs));
    });
  }

  private async report(): Promise<void> {
    const { nodeName, bus, logger } = this.options;
    try {
      const report = await this.measure();
      bus.publish(usageSubject(nodeName), report);
      this.published = report;
      this.hasFailed = false;
    } catch (error) {
      // A stopped engine is logged once, not every 15 s.
      if (!this.hasFailed) logger.warn({ err: error }, 'cannot report the usage of the node');
      this.hasFailed = true;
    }
  }

  private async measure(): Promise<UsageReport> {
    const { nodeName, runtime } = this.options;
    const measureTraffic = this.reports++ % reportsPerTraffic === 0 ? this.options.traffic : undefined;
    const [machine, containers, traffic] = await Promise.all([
      runtime.machineStats(),
      runtime.stats(),
      measureTraffic?.(),
    ]);
    return {
      node: nodeName,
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
