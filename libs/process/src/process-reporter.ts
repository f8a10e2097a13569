import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type Bus, type BusSubscription } from '#bus';
import { type Clock, type Timer } from '#machinery';
import { type Logger, type RunningComponent } from '#telemetry';
import {
  type ProcessMetricsRequest,
  processMetricsSubject,
  type ProcessReport,
  processReportSubject,
  type ProcessSurvey,
  type ReplicaState,
} from '#bus/usage';

const compress = promisify(gzip);
const intervalMs = 15_000;
/** Time for the component to start. */
const firstMs = 1_000;

export interface ProcessReporterOptions extends Pick<ProcessReport, 'user' | 'instance'> {
  readonly bus: Pick<Bus, 'publish' | 'subscribe'>;
  /** Prometheus' text format. */
  readonly metrics: () => Promise<string>;
  /** Absent: the reporter does not respond to surveys. */
  readonly state?: () => ReplicaState;
  /** Called for each report. */
  readonly job: () => string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Lets the metrics service find a process, and read its metrics without a connection to it. It also responds to the dashboard's surveys. */
export class ProcessReporter implements RunningComponent {
  readonly name = 'metrics reporter';
  private readonly requests: BusSubscription;
  private timer: Timer;

  constructor(private readonly options: ProcessReporterOptions) {
    const { bus, clock } = options;
    this.requests = bus.subscribe(processMetricsSubject, async ({ payload }) => {
      const { user, instance, isSurvey } = payload as Partial<ProcessMetricsRequest & ProcessSurvey>;
      if (isSurvey && options.state !== undefined) this.send({ state: options.state() });
      if (user === options.user && instance === options.instance) await this.sendMetrics();
    });
    this.timer = clock.setTimer(firstMs, () => this.announce());
  }

  stop(): Promise<void> {
    this.timer.cancel();
    this.requests.close();
    return Promise.resolve();
  }

  private announce(): void {
    this.send({});
    this.timer = this.options.clock.setTimer(intervalMs, () => this.announce());
  }

  private async sendMetrics(): Promise<void> {
    try {
      this.send({ metrics: (await compress(await this.options.metrics())).toString('base64') });
    } catch (error) {
      const { logger, instance } = this.options;
      logger.warn({ err: error, instance }, 'cannot read the metrics of this process');
    }
  }

  private send(more: Pick<ProcessReport, 'metrics' | 'state'>): void {
    const { bus, user, instance, job, logger } = this.options;
    const report: ProcessReport = { user, instance, job: job(), ...more };
    try {
      bus.publish(processReportSubject(user), report);
    } catch (error) {
      logger.warn({ err: error }, 'cannot report the metrics of this process');
    }
  }
}
