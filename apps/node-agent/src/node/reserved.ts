import os from 'node:os';
import { type Settings, SettingsError, type SettingsTable } from '#process';
import { parseAmount } from './thresholds';

const MiB = 2 ** 20;
const reservable = ['cpu', 'memory', 'ephemeral-storage', 'pid'] as const;

/** In cores, bytes and process IDs. */
type Reserved = Record<(typeof reservable)[number], number>;

/** What a machine keeps for its own processes. */
export interface Reservation extends Readonly<Reserved> {
  /** Whether the cgroup of all pods is limited to the rest. Otherwise the reservation affects only scheduling. */
  readonly isEnforced: boolean;
}

/** What a machine is in a cluster of `nestor server`. */
export type MachineRole = 'server' | 'worker';

export const reservedSettings = {
  KUBE_RESERVED: {
    kind: 'list',
    optional: true,
    absent: 'none; on servers and their workers, see eviction.md',
    help: "resources that pods leave to Nestor's processes, such as cpu=500m,memory=1Gi,ephemeral-storage=5Gi,pid=2000. Replaces all defaults",
  },
  SYSTEM_RESERVED: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'resources that pods leave to the operating system, in addition to KUBE_RESERVED',
  },
  ENFORCE_NODE_ALLOCATABLE: {
    kind: 'choice',
    choices: ['pods', 'none'],
    default: 'pods',
    help: 'pods: a cgroup keeps all pods out of the reserved resources; none: they affect only scheduling',
  },
  POD_MAX_PIDS: {
    kind: 'integer',
    bounds: [1, 2 ** 22],
    optional: true,
    absent: 'no limit',
    help: "processes and threads that each new pod may have, as the kubelet's podPidsLimit",
  },
} as const satisfies SettingsTable;

/** Undefined if nothing is reserved. @throws SettingsError with all problems */
export function readReservation(
  settings: Settings<typeof reservedSettings>,
  role?: MachineRole,
  machine = { cpu: os.availableParallelism(), memory: os.totalmem() },
): Reservation | undefined {
  const { KUBE_RESERVED, SYSTEM_RESERVED, ENFORCE_NODE_ALLOCATABLE } = settings;
  const isEnforced = ENFORCE_NODE_ALLOCATABLE === 'pods';
  if (isEnforced && (role ?? KUBE_RESERVED ?? SYSTEM_RESERVED) === undefined) return undefined;
  const defaults = role === undefined || KUBE_RESERVED !== undefined ? {} : defaultReservation(role, machine.memory);
  const sum: Reserved = { cpu: 0, memory: 0, 'ephemeral-storage': 0, pid: 0, ...defaults };
  const problems: string[] = [];
  for (const [setting, entries = []] of Object.entries({ KUBE_RESERVED, SYSTEM_RESERVED })) {
    for (const entry of entries) {
      const [name, ...rest] = entry.split('=').map((part) => part.trim());
      const resource = reservable.find((known) => known === name);
      const amount = parseAmount(rest.join('='))?.quantity;
      if (resource !== undefined && amount !== undefined) sum[resource] += amount;
      else problems.push(`${setting} has "${entry}", but entries are like memory=1Gi, for ${reservable.join(', ')}.`);
    }
  }
  const capacities = { cpu: String(machine.cpu), memory: `${Math.floor(machine.memory / MiB)}Mi` };
  for (const name of ['cpu', 'memory'] as const) {
    if (sum[name] < machine[name]) continue;
    problems.push(`KUBE_RESERVED and SYSTEM_RESERVED leave no ${name} for pods: this machine has ${capacities[name]}.`);
  }
  if (problems.length > 0) throw new SettingsError(problems);
  return { ...sum, isEnforced };
}

/** An idle server uses about 500 MiB, and larger machines tend to have larger stores. Pods always get half of the memory. */
function defaultReservation(role: MachineRole, memoryBytes: number): Partial<Reserved> {
  const total = memoryBytes / MiB;
  const wanted = role === 'server' ? Math.min(Math.max(total / 4, 768), 2048) : 384;
  const memory = Math.floor(Math.min(wanted, total / 2)) * MiB;
  return role === 'server' ? { cpu: 0.25, memory, pid: 2000 } : { cpu: 0.1, memory, pid: 1000 };
}
