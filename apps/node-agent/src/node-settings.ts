import { type GarbagePolicy } from '#images';
import { canonicalQuantity } from '#machinery';
import { type Settings, SettingsError, type SettingsTable } from '#process';
import { type NodeAgentConfig } from './config';
import { pullSettings } from './images/pull-settings';
import { type MachineRole, readReservation, reservedSettings } from './node/reserved';
import { evictionPolicyOf, evictionSettings } from './node/thresholds';
import { sysctlSettings } from './pods/worker/sysctls';

/** The settings of capacity, images, eviction and sysctls. */
export const nodeSettings = {
  NODE_CPU: {
    kind: 'string',
    optional: true,
    absent: "the machine's",
    help: 'CPUs that each node offers to pods: 4, 500m',
  },
  NODE_MEMORY: {
    kind: 'string',
    optional: true,
    absent: "the machine's",
    help: 'memory that each node offers to pods: 16Gi',
  },
  ...reservedSettings,
  ...pullSettings,
  IMAGE_GC_HIGH_THRESHOLD: {
    kind: 'integer',
    default: '85',
    help: 'disk usage in percent that starts the removal of unused images; 100: never',
  },
  IMAGE_GC_LOW_THRESHOLD: { kind: 'integer', default: '80', help: 'disk usage in percent at which the removal stops' },
  IMAGE_GC_UPLOAD_AGE: { kind: 'duration', default: '1h', help: 'how long a node keeps an unused uploaded image' },
  MINIMUM_IMAGE_TTL_DURATION: {
    kind: 'duration',
    default: '2m',
    help: 'minimum age of an unused image before it is removed',
  },
  ...evictionSettings,
  ...sysctlSettings,
} as const satisfies SettingsTable;

type NodeSettings = Settings<typeof nodeSettings>;

/** @throws SettingsError if the settings contradict each other */
export function nodeConfigOf(
  settings: NodeSettings,
  role?: MachineRole,
): Pick<
  NodeAgentConfig,
  'capacity' | 'reserved' | 'podPidsLimit' | 'imageGarbage' | 'prefersLocalImages' | 'eviction' | 'allowedUnsafeSysctls'
> {
  return {
    capacity: capacityOf(settings),
    reserved: readReservation(settings, role),
    podPidsLimit: settings.POD_MAX_PIDS,
    imageGarbage: garbagePolicyOf(settings),
    prefersLocalImages: settings.PREFER_LOCAL_IMAGES,
    eviction: evictionPolicyOf(settings),
    allowedUnsafeSysctls: settings.ALLOWED_UNSAFE_SYSCTLS,
  };
}

function capacityOf({ NODE_CPU: cpu, NODE_MEMORY: memory }: NodeSettings): Record<string, string> {
  const capacity: Record<string, string> = {};
  for (const [resource, amount] of Object.entries({ cpu, memory })) {
    if (amount === undefined) continue;
    if (!/^\d+(\.\d+)?(m|k|[MGT]|[KMGT]i)?$/.test(amount) || parseFloat(amount) === 0) {
      throw new SettingsError([
        `NODE_${resource.toUpperCase()} is "${amount}", but must be a positive quantity such as 4 or 16Gi.`,
      ]);
    }
    capacity[resource] = canonicalQuantity(amount);
  }
  return capacity;
}

function garbagePolicyOf({
  IMAGE_GC_HIGH_THRESHOLD: highThresholdPercent,
  IMAGE_GC_LOW_THRESHOLD: lowThresholdPercent,
  MINIMUM_IMAGE_TTL_DURATION: minimumAgeMs,
  IMAGE_GC_UPLOAD_AGE: unusedUploadMs,
}: NodeSettings): GarbagePolicy {
  if (lowThresholdPercent < 0 || highThresholdPercent > 100 || lowThresholdPercent >= highThresholdPercent) {
    throw new SettingsError([
      'IMAGE_GC_HIGH_THRESHOLD must be at most 100, and IMAGE_GC_LOW_THRESHOLD less than it, and not less than 0.',
    ]);
  }
  return { highThresholdPercent, lowThresholdPercent, minimumAgeMs, unusedUploadMs };
}
