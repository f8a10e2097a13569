import { Inject, Injectable } from '@nestjs/common';
import { type ContainerRuntime, type PodStats } from '#runtime';
import { RUNTIME } from '../tokens';
import { PodUsages } from './pod-usage';
import { type Measurement } from './resource-metrics';
import { UsageReporter } from './usage-reporter';

/** CPU time that was used by a moment. */
interface CpuSample {
  readonly time: number;
  readonly cpuNanoseconds: number;
}

/** CPU usage in billionths of a core. */
export interface CpuRates {
  readonly machine?: number;
  of(pod: PodStats, container: string): number | undefined;
}

/** Measures the usage of a node when its server is asked for it. */
@Injectable()
export class NodeUsage {
  private readonly pods = new PodUsages();

  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly reporter: UsageReporter,
  ) {}

  /** Rejects if the container runtime is unavailable. */
  async measure(): Promise<Measurement> {
    const { runtime } = this;
    const [machine, pods] = await Promise.all([runtime.machineStats(), runtime.podStats()]);
    return { machine, pods: this.pods.measure(pods) };
  }

  /** Rates since the last report, which is 15 s old at most. Undefined for containers that have started since then. */
  async measureWithRates(): Promise<{ measurement: Measurement; rates: CpuRates }> {
    // A rate needs a baseline that is older than the sample, so take the last report before measuring.
    const report = this.reporter.last;
    const measurement = await this.measure();
    const before = new Map(report?.containers.map((usage) => [`${usage.podUid} ${usage.container}`, usage]));
    const nodeRate = report === undefined ? undefined : rateOf(report.machine, sampleOf(measurement.machine));
    const rates: CpuRates = {
      ...(nodeRate === undefined ? {} : { machine: nodeRate }),
      of: ({ pod, containers }, name) => {
        const now = containers.find((container) => container.name === name);
        const then = before.get(`${pod.uid} ${name}`);
        if (now === undefined || then === undefined || then.startTime !== now.startedAt) return undefined;
        return rateOf(then, sampleOf(now));
      },
    };
    return { measurement, rates };
  }
}

function sampleOf({ timestamp, cpuNanoseconds }: { timestamp: number; cpuNanoseconds: number }): CpuSample {
  return { time: timestamp, cpuNanoseconds };
}

function rateOf(before: CpuSample, now: CpuSample): number | undefined {
  const seconds = (now.time - before.time) / 1000;
  const spent = now.cpuNanoseconds - before.cpuNanoseconds;
  return seconds <= 0 || spent < 0 ? undefined : Math.round(spent / seconds);
}
