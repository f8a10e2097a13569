import { goQuote, parseQuantity } from '#machinery';
import { type ContainerSpec, type PodObject } from './pod-containers';
import { withPodLimits } from './pod-resources';
import { addressesOf } from './pod-status';
import { type NodeProperties } from './pod-view';

/** Known to the agent before they are in the status of the pod. */
export interface PodAddresses extends Pick<NodeProperties, 'hostIp' | 'ipv6Of'> {
  readonly podIp?: string;
}

/** The value of a `fieldRef`, for environment variables and volumes. Throws if the path is not supported. */
export function fieldValue(pod: PodObject, path: string, addresses: PodAddresses): string {
  const { metadata = {}, spec } = pod;
  const keyed = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path);
  if (keyed !== null) return metadata[keyed[1] as 'labels' | 'annotations']?.[keyed[2]!] ?? '';
  switch (path) {
    case 'metadata.name':
      return metadata.name ?? '';
    case 'metadata.namespace':
      return metadata.namespace ?? '';
    case 'metadata.uid':
      return metadata.uid ?? '';
    case 'metadata.labels':
      return formatMap(metadata.labels);
    case 'metadata.annotations':
      return formatMap(metadata.annotations);
    case 'spec.nodeName':
      return spec?.nodeName ?? '';
    case 'spec.serviceAccountName':
      return spec?.serviceAccountName ?? '';
    case 'status.hostIP':
      return addresses.hostIp;
    case 'status.hostIPs':
      return addressesOf(addresses, addresses.hostIp).join();
    case 'status.podIP':
      return addresses.podIp ?? '';
    case 'status.podIPs':
      return addresses.podIp === undefined ? '' : addressesOf(addresses, addresses.podIp).join();
    default:
      throw new Error(`unsupported fieldPath: ${path}`);
  }
}

function formatMap(map: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(map ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}=${goQuote(value)}`)
    .join('\n');
}

export type Allocatable = Readonly<Record<string, string>>;

/**
 * The value of a `resourceFieldRef` in units of the divisor, rounded up. A limit that is not set defaults to the pod's,
 * or else to the node's allocatable.
 */
export function resourceValue(
  pod: PodObject,
  container: ContainerSpec,
  resource: string,
  divisor: string | undefined,
  allocatable: Allocatable,
): string {
  const [kind, ...rest] = resource.split('.');
  const name = rest.join('.');
  if ((kind !== 'limits' && kind !== 'requests') || name === '') {
    throw new Error(`Unsupported container resource : ${resource}`);
  }
  const own = withPodLimits(container.resources, pod.spec?.resources)[kind]?.[name];
  const quantity = own ?? (kind === 'limits' ? allocatable[name] : undefined) ?? '0';
  const unit =
    divisor === undefined || parseQuantity(divisor).nanos === 0n ? parseQuantity('1') : parseQuantity(divisor);
  const { nanos } = parseQuantity(quantity);
  return String((nanos + unit.nanos - 1n) / unit.nanos);
}
