import { type RuntimeLimit } from '../../container-runtime';
import { type UserNamespace } from '../user-namespace';

/**
 * The node conditions for the limitations of a node without root. True means that the limitation exists, as with the kubelet's
 * pressure conditions.
 * @param problem why pods cannot open connections to the outside; absent if they can
 */
export function limitsOf({ users, groups }: UserNamespace, problem?: string): RuntimeLimit[] {
  const isSingleUser = [users, groups].some((ranges) => ranges.every(({ count }) => count === 1));
  return [
    {
      type: 'ResourceLimitsIgnored',
      isTrue: true,
      reason: 'Rootless',
      message:
        'a node without root cannot use cgroups: limits of CPU, memory and processes are not enforced, and usage is not measured',
    },
    {
      type: 'SingleUser',
      isTrue: isSingleUser,
      reason: isSingleUser ? 'NoSubordinateIds' : 'HasSubordinateIds',
      message: isSingleUser
        ? 'pods can use only user and group 0, which own all files of images; to map more, install newuidmap (Debian: uidmap) and add a range to /etc/subuid and /etc/subgid'
        : 'pods can use all mapped users and groups',
    },
    {
      type: 'NetworkRestricted',
      isTrue: true,
      reason: problem === undefined ? 'RelayedNetwork' : 'NoWayOut',
      message:
        problem === undefined
          ? 'pods can connect to other networks over TCP only, and resolve names with the cluster DNS; other machines cannot reach the pods'
          : `pods cannot connect to other networks, but can resolve names with the cluster DNS: the kernel rejects the nftables rules (${problem})`,
    },
  ];
}
