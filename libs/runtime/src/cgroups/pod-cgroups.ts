import { mkdir, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { exists, ignoreMissing } from '#host';
import { type ContainerResources, type PodCgroups } from '../container-runtime';
import { usageOfGroups } from '../stats/cgroup-usage';
import { enableControllers, type LimitingController } from './controllers';
import { cgroupTree } from './directories';
import { cgroupHierarchies, type CgroupHierarchies } from './hierarchies';
import { limitWrites, limitsOf } from './limits';
import { cgroupOf } from './parent';

/** The control groups of pods, as directories `pod<uid>` in the group of the cluster. */
export class HostPodCgroups implements PodCgroups {
  private hierarchies: CgroupHierarchies | undefined;

  /** @param isUsable whether containers can be put into groups that this process creates */
  constructor(
    private readonly cluster: string,
    private readonly isUsable: () => Promise<boolean>,
  ) {}

  async create(podUid: string, resources: ContainerResources): Promise<void> {
    if (!(await this.isUsable())) return;
    for (const directory of await this.directories(podUid)) await mkdir(directory, { recursive: true });
    await this.update(podUid, resources);
  }

  /** The pod's group, relative to the root of a hierarchy. Undefined if it has none. */
  async find(podUid: string): Promise<string | undefined> {
    const [directory] = await this.directories(podUid);
    return directory !== undefined && (await exists(directory)) ? this.groupOf(podUid) : undefined;
  }

  async update(podUid: string, resources: ContainerResources): Promise<void> {
    const group = await this.find(podUid);
    if (group === undefined) return;
    const hierarchies = await this.mounted();
    const controllers = await enableControllers(hierarchies, cgroupOf(this.cluster));
    for (const [verb, file, value] of limitWrites(hierarchies, group, limitsOf(resources, controllers))) {
      await writeFile(file, String(value), { flag: 'r+' }).catch((error: unknown) => {
        if (verb !== 'try-write') throw error;
      });
    }
  }

  async remove(podUid: string): Promise<void> {
    if (!(await this.exists(podUid))) return;
    // With cgroup v1, the OCI runtime also creates the cgroup under other controllers. Remove the limiting ones last:
    // `exists` checks cpu, so a retry after a partial failure still finds the cgroup.
    const limiting = await this.directories(podUid);
    const others = (await cgroupTree(this.groupOf(podUid))).filter((directory) => !limiting.includes(directory));
    for (const directory of [...others, ...limiting.reverse()]) await rmdir(directory).catch(ignoreMissing);
  }

  async exists(podUid: string): Promise<boolean> {
    return (await this.find(podUid)) !== undefined;
  }

  async memoryUsage(podUid: string): Promise<number | undefined> {
    const group = await this.find(podUid);
    if (group === undefined) return undefined;
    return (await usageOfGroups({ memory: group, unified: group }, '/sys/fs/cgroup'))?.memoryUsageBytes;
  }

  private groupOf(podUid: string): string {
    return `${cgroupOf(this.cluster)}/pod${podUid}`;
  }

  /** The directories that hold the pod's limits. Empty if this process may not write to control groups. */
  private async directories(podUid: string): Promise<string[]> {
    const hierarchies = await this.mounted();
    const limited: readonly LimitingController[] = ['cpu', 'memory', 'pids'];
    const roots =
      hierarchies.version === 2
        ? [hierarchies.mountPoint]
        : limited.flatMap((name) => hierarchies.mountPoints[name] ?? []);
    return roots.map((root) => path.join(root, this.groupOf(podUid)));
  }

  private async mounted(): Promise<CgroupHierarchies> {
    return (this.hierarchies ??= await cgroupHierarchies());
  }
}
