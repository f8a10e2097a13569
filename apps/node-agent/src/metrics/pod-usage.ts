import { type PodStats, type ResourceStats } from '#runtime';

const counters = ['cpuNanoseconds', 'cpuUserNanoseconds', 'cpuSystemNanoseconds'] as const;
type Counters = Readonly<Record<(typeof counters)[number], number>>;

/** The usage of a pod: the sum of its sandbox and containers. */
export interface PodUsage extends ResourceStats, Counters {
  readonly swapBytes: number;
  readonly processes: number;
  readonly threads: number;
}

interface PodCounters {
  /** CPU time of containers that have ended. */
  readonly former: Counters;
  readonly groups: ReadonlyMap<string, Counters>;
}

const zero: Counters = { cpuNanoseconds: 0, cpuUserNanoseconds: 0, cpuSystemNanoseconds: 0 };

/**
 * Adds up the usage of pods. Their CPU time includes containers that have ended since the first call: if it decreased,
 * Prometheus would take that for a restart of the counter, and add the time of the remaining containers once more.
 */
export class PodUsages {
  private known = new Map<string, PodCounters>();

  /** @param all the pods of the node; others are forgotten */
  measure(all: readonly PodStats[]): ReadonlyMap<PodStats, PodUsage> {
    const before = this.known;
    this.known = new Map();
    return new Map(
      all.map((stats) => {
        const { sandbox, containers } = stats;
        const running = [sandbox, ...containers];
        const { former, groups } = before.get(sandbox.id) ?? { former: zero, groups: new Map<string, Counters>() };
        const ended = [...groups].filter(([id]) => !running.some((one) => one.id === id)).map(([, spent]) => spent);
        const spent = add([former, ...ended]);
        this.known.set(sandbox.id, { former: spent, groups: new Map(running.map((one) => [one.id, one])) });
        const sum = (value: (one: PodStats['sandbox']) => number): number =>
          running.reduce((total, one) => total + value(one), 0);
        const usage: PodUsage = {
          ...add([spent, ...running]),
          timestamp: Math.max(...running.map(({ timestamp }) => timestamp)),
          startedAt: sandbox.startedAt,
          memoryUsageBytes: sum(({ memoryUsageBytes }) => memoryUsageBytes),
          memoryWorkingSetBytes: sum(({ memoryWorkingSetBytes }) => memoryWorkingSetBytes),
          memoryRssBytes: sum(({ memoryRssBytes }) => memoryRssBytes),
          swapBytes: sum(({ swapBytes }) => swapBytes),
          processes: sum(({ processes }) => processes),
          threads: sum(({ threads }) => threads),
        };
        return [stats, usage];
      }),
    );
  }
}

function add(all: readonly Counters[]): Counters {
  const sums = { ...zero };
  for (const one of all) for (const name of counters) sums[name] += one[name];
  return sums;
}
