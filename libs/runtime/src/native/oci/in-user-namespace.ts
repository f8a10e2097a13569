import { hasId, type IdRange } from '#host';
import { RuntimeError } from '../../container-runtime';
import { type UserNamespace } from '../user-namespace';
import { type OciMount, type OciProcess, type OciSpec } from './spec-types';

/** A device of the host that a container gets. */
export interface DeviceSource {
  readonly hostPath: string;
  readonly path: string;
}

/** The devices that runc creates in every container. */
const standardDevices = ['null', 'zero', 'full', 'random', 'urandom', 'tty'].map((name) => `/dev/${name}`);
/** The group `tty`, which owns terminals. */
const ttyGroup = 5;

/**
 * Adapts a container's configuration to what is possible without root, in a user namespace:
 * - Devices are bind-mounted from the host, because mknod(2) is not permitted.
 * - With the host's PID namespace, /proc is a bind mount of the host's.
 * - `oom_score_adj` is at least the score of the node agent.
 *
 * Throws `RuntimeError` if the user, or a group that the pod names, is not mapped into the namespace.
 * @param asked the groups that the pod names. Unmapped groups of the image are dropped silently.
 * @param leastOomScore the `oom_score_adj` of the node agent
 */
export function inUserNamespace(
  spec: OciSpec,
  namespace: UserNamespace,
  {
    devices,
    asked,
    leastOomScore,
  }: { devices: readonly DeviceSource[]; asked: readonly number[]; leastOomScore: number },
): OciSpec {
  const { process, linux } = spec;
  const { oomScoreAdj: score } = process;
  const sharesProcesses = !linux.namespaces.some(({ type }) => type === 'pid');
  return {
    ...spec,
    process: {
      ...process,
      user: userIn(process.user, namespace, asked),
      ...(score === undefined ? {} : { oomScoreAdj: Math.max(score, leastOomScore) }),
    },
    mounts: [...spec.mounts.map((mount) => mountIn(mount, namespace, sharesProcesses)), ...deviceMounts(spec, devices)],
    linux: { ...linux, devices: [] },
  };
}

function userIn(
  { uid, gid, additionalGids = [] }: OciProcess['user'],
  { users, groups, maySetGroups }: UserNamespace,
  asked: readonly number[],
): OciProcess['user'] {
  if (!hasId(users, uid)) throw noSuch('user', uid, users);
  for (const id of [gid, ...asked]) if (!hasId(groups, id)) throw noSuch('group', id, groups);
  if (!maySetGroups) return { uid, gid };
  return { uid, gid, additionalGids: additionalGids.filter((id) => hasId(groups, id)) };
}

function noSuch(what: string, id: number, ranges: readonly IdRange[]): RuntimeError {
  const all = ranges.map(({ inside, count }) => (count === 1 ? String(inside) : `${inside}-${inside + count - 1}`));
  const remedy = 'to map more, install newuidmap (Debian: uidmap) and add a range to /etc/subuid and /etc/subgid';
  return new RuntimeError(
    'start-failed',
    `${what} ${id} is not mapped in the user namespace of this node, only ${all.join(', ')}: ${remedy}`,
  );
}

function mountIn(mount: OciMount, { groups }: UserNamespace, sharesProcesses: boolean): OciMount {
  if (mount.type === 'devpts' && !hasId(groups, ttyGroup)) {
    return { ...mount, options: mount.options.filter((option) => option !== `gid=${ttyGroup}`) };
  }
  if (mount.type === 'proc' && sharesProcesses) {
    return { ...mount, type: 'bind', source: '/proc', options: ['rbind', 'rprivate'] };
  }
  return mount;
}

/** The bind mounts for devices; none if the pod mounts a volume at /dev. */
function deviceMounts({ mounts }: OciSpec, devices: readonly DeviceSource[]): OciMount[] {
  const dev = mounts.find(({ destination }) => destination === '/dev');
  if (dev === undefined || dev.type === 'bind') return [];
  const own = new Set(devices.map(({ path }) => path));
  const all = [
    ...devices,
    ...standardDevices.filter((path) => !own.has(path)).map((path) => ({ hostPath: path, path })),
  ];
  return all.map(({ hostPath, path }) => ({
    destination: path,
    type: 'bind',
    source: hostPath,
    options: ['bind', 'rprivate'],
  }));
}
