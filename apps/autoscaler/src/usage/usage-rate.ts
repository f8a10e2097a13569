import { type Usage } from '#bus/usage';

/** Average use of resources between two measurements, as metrics-server computes it. */
export interface UsageRate {
  /** Of the later measurement, by the clock of the node. Milliseconds since the epoch. */
  readonly time: number;
  /** Between the measurements. */
  readonly windowMs: number;
  readonly cpuNanocores: number;
  /** Of the later measurement. */
  readonly memoryBytes: number;
}

/** The measurements from which a rate is computed. */
export interface Samples {
  readonly last: Usage;
  readonly previous?: Usage;
}

/** The interval of reports. */
export const resolutionMs = 15_000;
/** A new container has no rate before this age, since the average of a shorter time says little. */
const shortestRunMs = 10_000;

/** Adds a measurement of a node. Repeated and late ones do not change the rate. */
export function addSample(samples: Samples | undefined, next: Usage): Samples {
  if (samples === undefined) return { last: next };
  const { last, previous } = samples;
  if (next.time > last.time) return { last: next, previous: last };
  return previous !== undefined && previous.time < next.time ? { last: next, previous } : { last: next };
}

/**
 * Adds a measurement of a container. The first one of a new container already gives a rate, as the average since its start. A restart
 * discards earlier measurements.
 */
export function addContainerSample(samples: Samples | undefined, next: Usage): Samples {
  const age = next.time - next.startTime;
  if (age >= shortestRunMs && age < resolutionMs) {
    return { last: next, previous: { ...next, time: next.startTime, cpuNanoseconds: 0 } };
  }
  const hasRestarted = samples !== undefined && next.startTime >= samples.last.time;
  return hasRestarted ? { last: next } : addSample(samples, next);
}

/** @returns undefined with a single measurement, and if the counter has decreased */
export function rateOf({ last, previous }: Samples): UsageRate | undefined {
  if (previous === undefined) return undefined;
  if (last.startTime < previous.startTime || last.cpuNanoseconds < previous.cpuNanoseconds) return undefined;
  const windowMs = last.time - previous.time;
  return {
    time: last.time,
    windowMs,
    cpuNanocores: Math.floor((last.cpuNanoseconds - previous.cpuNanoseconds) / (windowMs / 1000)),
    memoryBytes: last.workingSetBytes,
  };
}
