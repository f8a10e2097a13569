import { Injectable } from '@nestjs/common';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { InjectClock, InjectConfig } from '#controller';
import { type Clock, getOrCreate, serviceUnavailable } from '#machinery';
import { processMetricsSubject, type ProcessReport } from '#bus/usage';
import { type AutoscalerConfig } from '../config';

const decompress = promisify(gunzip);
/** Processes report every 15 s. One report may be lost. */
const silentMs = 40_000;
const timeoutMs = 5_000;
/** A limit for faulty clients of the bus, above the number of processes of any cluster. */
const mostProcesses = 1_000;
const largestText = 64 * 2 ** 20;

/** A component of the cluster that is a process of its own. */
export interface SeparateProcess {
  /** `scheduler@host:port` */
  readonly id: string;
  readonly job: string;
  readonly instance: string;
}

interface ReportingProcess extends SeparateProcess {
  readonly user: string;
  readonly heardAt: number;
}

/** Finds the components that are processes of their own by their reports on the bus, and reads their metrics. */
@Injectable()
export class ProcessesService {
  private readonly known = new Map<string, ReportingProcess>();
  /** Waiting for metrics, by ID of the process. */
  private readonly waiting = new Map<string, Set<(metrics: string) => void>>();

  constructor(
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() private readonly config: AutoscalerConfig,
  ) {}

  list(): readonly SeparateProcess[] {
    const now = this.clock.monotonic();
    for (const [id, { heardAt }] of this.known) if (now - heardAt > silentMs) this.known.delete(id);
    return [...this.known.values()];
  }

  /** The metrics of a process in Prometheus' text format; undefined if it does not exist. Rejects if it does not respond. */
  async read(id: string): Promise<string | undefined> {
    const process = this.known.get(id);
    const { bus } = this.config;
    if (process === undefined || bus === undefined) return undefined;
    const response = this.nextMetrics(id);
    bus.publish(processMetricsSubject, { user: process.user, instance: process.instance });
    const compressed = Buffer.from(await response, 'base64');
    return (await decompress(compressed, { maxOutputLength: largestText })).toString('utf8');
  }

  private nextMetrics(id: string): Promise<string> {
    const waiting = getOrCreate(this.waiting, id, () => new Set());
    return new Promise((resolve, reject) => {
      const end = (): void => {
        timer.cancel();
        waiting.delete(receive);
        if (waiting.size === 0) this.waiting.delete(id);
      };
      const receive = (metrics: string): void => {
        end();
        resolve(metrics);
      };
      const timer = this.clock.setTimer(timeoutMs, () => {
        end();
        reject(serviceUnavailable(`${id} does not respond within ${timeoutMs / 1000} s`));
      });
      waiting.add(receive);
    });
  }

  add({ user, job, instance, metrics }: ProcessReport): void {
    const id = `${user.slice(user.indexOf(':') + 1)}@${instance}`;
    if (!this.known.has(id) && this.known.size >= mostProcesses) return;
    this.known.set(id, { id, user, job, instance, heardAt: this.clock.monotonic() });
    if (metrics !== undefined) for (const receive of [...(this.waiting.get(id) ?? [])]) receive(metrics);
  }
}
