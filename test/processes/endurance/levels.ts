/** What one process uses at some time of its life, such as `{ heap: 31_000_000, timers: 12 }`. */
export interface Reading {
  /** Milliseconds since the start of the process, or since it changed its role. */
  readonly age: number;
  readonly uses: Readonly<Record<string, number>>;
}

export interface Growth {
  /** Lowest reading in the first and in the second half of the time after the warm-up. */
  readonly from: number;
  readonly to: number;
  /** Length of the two halves together, in minutes. */
  readonly minutes: number;
}

/** Caches fill and code is compiled in the first minutes of a process. */
const WARM_UP_MS = 10 * 60_000;
/** Each half must contain a whole cycle of the load. A namespace is deleted every five minutes, and stays in the history for five to six. */
const SHORTEST_HALF_MS = 7 * 60_000;

/** Growth that is not yet a trend: a share of the former value, and an amount. */
const tolerated: Readonly<Record<string, { readonly share: number; readonly amount: number }>> = {
  heap: { share: 0.05, amount: 1 << 20 },
  memory: { share: 0.1, amount: 8 << 20 },
  descriptors: { share: 0, amount: 4 },
  timers: { share: 0, amount: 4 },
  store: { share: 0.2, amount: 1 << 20 },
  disk: { share: 0.2, amount: 4 << 20 },
};

/**
 * Compares the lowest readings of the two halves of a process's life after the warm-up. The lowest one counts because load comes and goes, but
 * what leaks stays.
 * @returns undefined if the process did not live long enough
 */
export function growthOf(readings: readonly Reading[], use: string, warmUpMs = WARM_UP_MS): Growth | undefined {
  const warm = readings.filter(({ age, uses }) => age >= warmUpMs && uses[use] !== undefined);
  const [first, last] = [warm[0]?.age ?? 0, warm.at(-1)?.age ?? 0];
  const middle = (first + last) / 2;
  if (middle - first < SHORTEST_HALF_MS) return undefined;
  const lowest = (half: readonly Reading[]): number => Math.min(...half.map(({ uses }) => uses[use] ?? 0));
  return {
    from: lowest(warm.filter(({ age }) => age < middle)),
    to: lowest(warm.filter(({ age }) => age >= middle)),
    minutes: Math.round((last - first) / 60_000),
  };
}

/** Bytes of log between two snapshots of a store member. Small, so that the log is truncated many times. */
export const SNAPSHOT_BYTES = 4 << 20;

/** Whether the growth is within the tolerance of that use. */
export function isLevel(use: string, { from, to }: Growth, process = ''): boolean {
  const { share, amount } = tolerated[use] ?? { share: 0, amount: 0 };
  // A member frees compacted values at its next snapshot. So its lowest heap depends on whether a snapshot fell into a time of little data.
  const cycle = use === 'heap' && process.startsWith('store') ? SNAPSHOT_BYTES : 0;
  return to <= from * (1 + share) + Math.max(amount, cycle);
}
