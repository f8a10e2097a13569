import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { runProgram } from '#host';
import { type AllocatableCgroup, type AllocatableLimits, type RuntimeInfo } from '../container-runtime';
import { fieldOf, readKernelFile } from '../stats/kernel-files';
import { enableControllers, type LimitingController } from './controllers';
import { cgroupHierarchies, type CgroupHierarchies } from './hierarchies';
import { weightOf } from './limits';
import { cgroupOf, cgroupParentOf } from './parent';

/** The cgroup of all pods of a cluster on this machine. */
export class HostAllocatableCgroup implements AllocatableCgroup {
  private hierarchies: CgroupHierarchies | undefined;

  constructor(
    private readonly cluster: string,
    private readonly driver: () => Promise<RuntimeInfo['cgroupDriver']>,
  ) {}

  async limit(limits: AllocatableLimits): Promise<void> {
    const driver = await this.driver();
    if (driver === 'none') return;
    if (driver === 'systemd') return this.limitSlice(limits);
    const hierarchies = await this.mounted();
    const controllers = await enableControllers(hierarchies, cgroupOf(this.cluster));
    const write = async (controller: LimitingController, file: string, value?: number, none = 'max'): Promise<void> => {
      const directory = await this.directory(controller);
      if (value === undefined || directory === undefined || !controllers.has(controller)) return;
      await mkdir(directory, { recursive: true });
      await writeFile(path.join(directory, file), value === Infinity ? none : String(value), { flag: 'r+' });
    };
    await write('pids', 'pids.max', limits.pids);
    if (hierarchies.version === 2) {
      await write('cpu', 'cpu.weight', weightOf(limits.cpuShares));
      await write('memory', 'memory.max', limits.memoryBytes);
    } else {
      await write('cpu', 'cpu.shares', limits.cpuShares);
      await write('memory', 'memory.limit_in_bytes', limits.memoryBytes, '-1');
    }
  }

  async memory(): ReturnType<AllocatableCgroup['memory']> {
    const directory = await this.directory('memory');
    if (directory === undefined) return undefined;
    const isV2 = (await this.mounted()).version === 2;
    const files = isV2 ? ['current', 'max', 'stat'] : ['usage_in_bytes', 'limit_in_bytes', 'stat'];
    const [usage, limit, stat] = await Promise.all(files.map((name) => readKernelFile(`${directory}/memory.${name}`)));
    if (usage === undefined || limit === undefined) return undefined;
    const prefix = isV2 ? '' : 'total_';
    const cache = fieldOf(stat, `${prefix}active_file`) + fieldOf(stat, `${prefix}inactive_file`);
    // Cgroup v1 counts the caches of directory entries and inodes only together with all other kernel memory.
    const kernel = isV2
      ? fieldOf(stat, 'slab_reclaimable')
      : Number((await readKernelFile(`${directory}/memory.kmem.usage_in_bytes`)) ?? 0);
    return {
      usedBytes: Math.max(0, Number(usage) - cache - kernel),
      limitBytes: limit.trim() === 'max' ? Infinity : Number(limit),
    };
  }

  /** systemd would overwrite the files of a slice. The CPU weight stays at its default, because the slice has no siblings. */
  private async limitSlice({ memoryBytes, pids }: AllocatableLimits): Promise<void> {
    const properties = Object.entries({ MemoryMax: memoryBytes, TasksMax: pids }).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${value === Infinity ? 'infinity' : value}`,
    );
    const slice = cgroupParentOf(this.cluster, 'systemd')!;
    await runProgram('systemctl', ['set-property', '--runtime', slice, ...properties], { limitMs: 10_000 });
  }

  private async directory(controller: LimitingController): Promise<string | undefined> {
    const hierarchies = await this.mounted();
    const root = hierarchies.version === 2 ? hierarchies.mountPoint : hierarchies.mountPoints[controller];
    if (root === undefined) return undefined;
    if ((await this.driver()) !== 'systemd') return path.join(root, cgroupOf(this.cluster));
    // Each dash in the name of a slice is a level: a-b.slice is in a.slice (systemd.slice(5)).
    const parts = cgroupOf(this.cluster).split('-');
    return path.join(root, ...parts.map((_, index) => `${parts.slice(0, index + 1).join('-')}.slice`));
  }

  private async mounted(): Promise<CgroupHierarchies> {
    return (this.hierarchies ??= await cgroupHierarchies());
  }
}
