import { durationMs, parseQuantity, QuantityError, quantityToNumber } from '#machinery';
import { type Settings, SettingsError, type SettingsTable } from '#process';

export type PressureCondition = 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';
export type StarvedResource = 'memory' | 'ephemeral-storage' | 'inodes' | 'pids';

/** The kubelet's eviction signals. Of several that are low, the first is reclaimed first. */
export const signals = {
  'memory.available': { condition: 'MemoryPressure', resource: 'memory' },
  'nodefs.available': { condition: 'DiskPressure', resource: 'ephemeral-storage' },
  'nodefs.inodesFree': { condition: 'DiskPressure', resource: 'inodes' },
  'imagefs.available': { condition: 'DiskPressure', resource: 'ephemeral-storage' },
  'imagefs.inodesFree': { condition: 'DiskPressure', resource: 'inodes' },
  'pid.available': { condition: 'PIDPressure', resource: 'pids' },
} as const satisfies Record<string, { condition: PressureCondition; resource: StarvedResource }>;

export type Signal = keyof typeof signals;

/** A percentage of the capacity, or a quantity in bytes, inodes or processes. With both, the smaller counts. */
export interface Amount {
  readonly percent?: number;
  readonly quantity?: number;
}

export interface Threshold {
  readonly signal: Signal;
  /** The threshold is met while less than this is available. */
  readonly amount: Amount;
  /** How long it must be met before pods are evicted. 0 for a hard threshold. */
  readonly gracePeriodMs: number;
  /** How much more must be available before a threshold that was met is resolved. */
  readonly minimumReclaim?: Amount;
}

export interface EvictionPolicy {
  readonly thresholds: readonly Threshold[];
  /** Upper limit for the grace period of a pod that a soft threshold evicts. */
  readonly maxPodGraceSeconds: number;
  /** How long a pressure condition stays after its thresholds are resolved. */
  readonly transitionMs: number;
}

/**
 * The kubelet's defaults, with a cap: it assumes a disk of its own, whereas a developer's disk of a terabyte is often more than
 * 90 % full and still has room for any pod.
 */
const defaultHardThresholds = new Map<Signal, Amount>([
  ['memory.available', { quantity: 100 * 2 ** 20 }],
  ['nodefs.available', { percent: 10, quantity: 2 ** 29 }],
  ['nodefs.inodesFree', { percent: 5, quantity: 10_000 }],
  ['imagefs.available', { percent: 15, quantity: 2 ** 29 }],
  ['imagefs.inodesFree', { percent: 5, quantity: 10_000 }],
]);

export const evictionSettings = {
  EVICTION_HARD: {
    kind: 'list',
    optional: true,
    absent: "the kubelet's, but at most 512Mi and 10,000 inodes of a disk",
    help: 'thresholds below which pods are evicted at once, such as memory.available<500Mi,nodefs.available<10%. Replaces all defaults; 0% turns a signal off',
  },
  EVICTION_SOFT: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'thresholds below which pods are evicted after EVICTION_SOFT_GRACE_PERIOD',
  },
  EVICTION_SOFT_GRACE_PERIOD: {
    kind: 'list',
    optional: true,
    help: 'how long each soft threshold must be met, such as memory.available=1m30s',
  },
  EVICTION_MAX_POD_GRACE_PERIOD: {
    kind: 'integer',
    default: '0',
    help: 'seconds that a pod has at most to end when a soft threshold evicts it',
  },
  EVICTION_MINIMUM_RECLAIM: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'how much to free beyond a threshold that was met, such as nodefs.available=1Gi',
  },
  EVICTION_PRESSURE_TRANSITION_PERIOD: {
    kind: 'duration',
    default: '5m',
    help: 'how long the node keeps a pressure condition after the pressure has ended',
  },
} as const satisfies SettingsTable;

type EvictionSettings = Settings<typeof evictionSettings>;
type ListName = 'EVICTION_HARD' | 'EVICTION_SOFT' | 'EVICTION_SOFT_GRACE_PERIOD' | 'EVICTION_MINIMUM_RECLAIM';

/** @throws SettingsError with all problems */
export function evictionPolicyOf(settings: EvictionSettings): EvictionPolicy {
  const problems: string[] = [];
  const read = <T>(name: ListName, operator: string, example: string, parse: (text: string) => T | undefined) => {
    const values = new Map<Signal, T>();
    for (const entry of settings[name] ?? []) {
      const [signal = '', ...rest] = entry.split(operator).map((part) => part.trim());
      const value = parse(rest.join(operator));
      if (isSignal(signal) && value !== undefined) values.set(signal, value);
      else {
        const known = isSignal(signal) ? '' : `, with one of the signals ${Object.keys(signals).join(', ')}`;
        problems.push(`${name} has "${entry}", but entries are like memory.available${operator}${example}${known}.`);
      }
    }
    return values;
  };
  const hard =
    settings.EVICTION_HARD === undefined ? defaultHardThresholds : read('EVICTION_HARD', '<', '5%', parseAmount);
  const soft = read('EVICTION_SOFT', '<', '500Mi', parseAmount);
  const periods = read('EVICTION_SOFT_GRACE_PERIOD', '=', '1m30s', durationMs);
  const reclaims = read('EVICTION_MINIMUM_RECLAIM', '=', '500Mi', parseAmount);
  for (const signal of soft.keys()) {
    if (!periods.has(signal)) problems.push(`EVICTION_SOFT has ${signal}, but EVICTION_SOFT_GRACE_PERIOD does not.`);
  }
  if (problems.length > 0) throw new SettingsError(problems);
  const thresholds = (Object.keys(signals) as Signal[]).flatMap((signal) =>
    [
      { amount: hard.get(signal), gracePeriodMs: 0 },
      { amount: soft.get(signal), gracePeriodMs: periods.get(signal) ?? 0 },
    ].flatMap(({ amount, gracePeriodMs }): Threshold[] =>
      // As in the kubelet, both 0% and 100% mean "never".
      amount === undefined || amount.percent === 0 || amount.percent === 100
        ? []
        : [{ signal, amount, gracePeriodMs, minimumReclaim: reclaims.get(signal) }],
    ),
  );
  return {
    thresholds,
    maxPodGraceSeconds: settings.EVICTION_MAX_POD_GRACE_PERIOD,
    transitionMs: settings.EVICTION_PRESSURE_TRANSITION_PERIOD,
  };
}

export function resolveAmount({ percent = Infinity, quantity = Infinity }: Amount, capacity: number): number {
  return Math.min(quantity, Math.floor((capacity * percent) / 100));
}

function isSignal(name: string): name is Signal {
  return Object.hasOwn(signals, name);
}

export function parseAmount(text: string): Amount | undefined {
  if (/^\d+(\.\d+)?%$/.test(text)) return parseFloat(text) <= 100 ? { percent: parseFloat(text) } : undefined;
  try {
    return /^\d/.test(text) ? { quantity: quantityToNumber(parseQuantity(text)) } : undefined;
  } catch (error) {
    if (error instanceof QuantityError) return undefined;
    throw error;
  }
}
