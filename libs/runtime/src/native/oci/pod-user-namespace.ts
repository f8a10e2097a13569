import { RuntimeError } from '../../container-runtime';
import { type OciSpec } from './spec-types';

/** The number of user and group IDs in the user namespace of a pod, as with the kubelet. */
export const idsPerPod = 65_536;

/** Makes the pause process create the pod's user namespace, which then owns the pod's other namespaces. */
export function withNewUserNamespace(spec: OciSpec, firstHostId: number): OciSpec {
  const { namespaces, sysctl = {} } = spec.linux;
  const pingRange = 'net.ipv4.ping_group_range';
  // The kernel rejects a group that is not mapped.
  const pingGroups = sysctl[pingRange]?.replace(/\d+/g, (id) => String(Math.min(Number(id), idsPerPod - 1)));
  return {
    ...spec,
    // The pod's root may not create devices in the root file system that all pause processes share.
    mounts: [...spec.mounts, { destination: '/dev', type: 'tmpfs', source: 'tmpfs', options: ['nosuid', 'size=64k'] }],
    linux: {
      ...spec.linux,
      ...idMappings(firstHostId),
      // Only the owner of a PID namespace may mount its /proc.
      namespaces: [{ type: 'user' }, { type: 'pid' }, ...namespaces.filter(({ type }) => type !== 'pid')],
      sysctl: { ...sysctl, ...(pingGroups === undefined ? {} : { [pingRange]: pingGroups }) },
    },
  };
}

/** Makes a container join the user namespace of its pod. @throws RuntimeError if its user or a group does not exist there */
export function withJoinedUserNamespace(spec: OciSpec, firstHostId: number, path: string): OciSpec {
  const { uid, gid, additionalGids = [] } = spec.process.user;
  const unmapped = [uid, gid, ...additionalGids].find((id) => id >= idsPerPod);
  if (unmapped !== undefined) {
    const message = `the user or group ID ${unmapped} is too large: with hostUsers: false, IDs must be below ${idsPerPod}`;
    throw new RuntimeError('create-failed', message);
  }
  const namespaces = [{ type: 'user', path } as const, ...spec.linux.namespaces];
  return { ...spec, linux: { ...spec.linux, ...idMappings(firstHostId), namespaces } };
}

function idMappings(hostID: number): Pick<OciSpec['linux'], 'uidMappings' | 'gidMappings'> {
  const mappings = [{ containerID: 0, hostID, size: idsPerPod }];
  return { uidMappings: mappings, gidMappings: mappings };
}
