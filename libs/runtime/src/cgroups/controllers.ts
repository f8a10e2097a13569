import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { exists } from '#host';
import { type RuntimeLimit } from '../container-runtime';
import { type CgroupHierarchies } from './hierarchies';

/** The cgroup controllers that enforce a container's resource limits. */
export const limitingControllers = ['cpu', 'memory', 'pids'] as const;
export type LimitingController = (typeof limitingControllers)[number];

/**
 * The controllers that limit the containers below `group`. A kernel may lack some of them: Raspberry Pi OS starts with the memory
 * controller off. With cgroup v2 this creates the group and enables the controllers for it, because only the result shows which
 * of them can be delegated.
 */
export async function enableControllers(
  hierarchies: CgroupHierarchies,
  group: string,
): Promise<ReadonlySet<LimitingController>> {
  if (hierarchies.version === 1) {
    return new Set(limitingControllers.filter((name) => hierarchies.mountPoints[name] !== undefined));
  }
  const { mountPoint } = hierarchies;
  const directory = path.join(mountPoint, group);
  await vacateRoot(mountPoint);
  await mkdir(directory, { recursive: true });
  for (const parent of [mountPoint, directory]) {
    for (const name of limitingControllers) {
      // One write for each: the kernel rejects a write as a whole if one of its controllers is unavailable.
      await writeFile(path.join(parent, 'cgroup.subtree_control'), `+${name}`).catch(() => undefined);
    }
  }
  const enabled = (await readFile(path.join(directory, 'cgroup.subtree_control'), 'utf8')).trim().split(' ');
  return new Set(limitingControllers.filter((name) => enabled.includes(name)));
}

/** Processes may start while others are moved. */
const maxVacateRounds = 10;

/**
 * Moves the processes in the root of a cgroup namespace, as in a privileged container, to the leaf `init`. Only the machine's root,
 * which has no `cgroup.type`, may have both processes and children with controllers ("No Internal Process Constraint" in the kernel's cgroup-v2.rst).
 */
async function vacateRoot(root: string): Promise<void> {
  if (!(await exists(path.join(root, 'cgroup.type')))) return;
  const leaf = path.join(root, 'init');
  for (let round = 0; round < maxVacateRounds; round++) {
    // Processes of other PID namespaces are listed as 0.
    const pids = (await readFile(path.join(root, 'cgroup.procs'), 'utf8')).split('\n').filter((pid) => Number(pid) > 0);
    if (pids.length === 0) return;
    await mkdir(leaf, { recursive: true });
    // The process may have ended. If it cannot be moved, the controllers stay off, which the node reports.
    for (const pid of pids) await writeFile(path.join(leaf, 'cgroup.procs'), pid).catch(() => undefined);
  }
}

/** The node condition that says which resource limits are not enforced. */
export function controllersLimit(controllers: ReadonlySet<LimitingController>): RuntimeLimit {
  const type = 'ResourceLimitsIgnored';
  const missing = limitingControllers.filter((name) => !controllers.has(name));
  if (missing.length === 0) {
    const message = 'limits of CPU, memory and processes are enforced';
    return { type, isTrue: false, reason: 'CgroupControllersEnabled', message };
  }
  const remedy = missing.includes('memory') ? '; the kernel parameter cgroup_enable=memory turns on memory' : '';
  return {
    type,
    isTrue: true,
    reason: 'CgroupControllersMissing',
    message: `limits are not enforced for lack of these cgroup controllers: ${missing.join(', ')}${remedy}`,
  };
}
