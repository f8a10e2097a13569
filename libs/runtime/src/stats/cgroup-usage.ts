import path from 'node:path';
import { fieldOf as field, readKernelFile as read } from './kernel-files';
import { type ResourceStats } from './pod-stats';

export type Usage = Omit<ResourceStats, 'timestamp' | 'startedAt'>;

const controllers = ['blkio', 'cpu', 'cpuacct', 'memory', 'pids'] as const;

/** The paths of a process's control groups: one for each controller of cgroup v1, and `unified` for v2. */
export type Groups = { readonly [Name in (typeof controllers)[number] | 'unified']?: string };

/**
 * Usage of a process's cgroup. CPU or memory is 0 if the kernel does not account for it, as in the kubelet's summary.
 * Undefined: the process has ended, or its cgroup is not visible from here.
 */
export async function usageOf(pid: number): Promise<Usage | undefined> {
  const groups = await read(`/proc/${pid}/cgroup`);
  return groups === undefined ? undefined : usageOfGroups(parseCgroups(groups), '/sys/fs/cgroup');
}

/** @param root where cgroups are mounted */
export async function usageOfGroups({ cpuacct, memory, unified }: Groups, root: string): Promise<Usage | undefined> {
  // The kernel may have v1 hierarchies that are not mounted here.
  return (await usageV1(root, cpuacct, memory)) ?? (await usageV2(path.join(root, unified ?? '')));
}

/**
 * Parses the lines of `/proc/<pid>/cgroup`, `hierarchy:controllers:path`. Cgroup v2 is hierarchy 0 without controllers
 * (cgroups(7)).
 */
export function parseCgroups(text: string): Groups {
  const found: { -readonly [Name in keyof Groups]: Groups[Name] } = {};
  for (const line of text.split('\n')) {
    const [, names, group] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    if (names === undefined || group === undefined) continue;
    if (names === '') found.unified = group;
    for (const name of names.split(',')) {
      const controller = controllers.find((known) => known === name);
      if (controller !== undefined) found[controller] = group;
    }
  }
  return found;
}

async function usageV1(root: string, cpuacct?: string, memory?: string): Promise<Usage | undefined> {
  const [cpu, usage, stat] = await Promise.all([
    cpuacct === undefined ? undefined : read(path.join(root, 'cpuacct', cpuacct, 'cpuacct.usage')),
    memory === undefined ? undefined : read(path.join(root, 'memory', memory, 'memory.usage_in_bytes')),
    memory === undefined ? undefined : read(path.join(root, 'memory', memory, 'memory.stat')),
  ]);
  if (cpu === undefined && usage === undefined) return undefined;
  return usageFrom(Number(cpu ?? 0), Number(usage ?? 0), field(stat, 'total_inactive_file'), field(stat, 'total_rss'));
}

async function usageV2(group: string): Promise<Usage | undefined> {
  const [cpu, current, stat] = await Promise.all([
    read(path.join(group, 'cpu.stat')),
    read(path.join(group, 'memory.current')),
    read(path.join(group, 'memory.stat')),
  ]);
  // Every cgroup has `cpu.stat`, whichever controllers are enabled.
  if (cpu === undefined) return undefined;
  return usageFrom(
    field(cpu, 'usage_usec') * 1000,
    Number(current ?? 0),
    field(stat, 'inactive_file'),
    field(stat, 'anon'),
  );
}

/** The working set is what cannot be dropped at once: everything except file pages that were not used recently. */
function usageFrom(cpuNanoseconds: number, usage: number, inactiveFile: number, rss: number): Usage {
  return {
    cpuNanoseconds,
    memoryUsageBytes: usage,
    memoryWorkingSetBytes: Math.max(0, usage - inactiveFile),
    memoryRssBytes: rss,
  };
}
