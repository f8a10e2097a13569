import { randomUUID } from 'node:crypto';
import { type IPAddress, type ManagedFieldsEntry, resources } from '#api';
import { type DeepReadonly, formatTime } from '#machinery';
import { ipFamily } from '#network';
import { resourceKeyPrefix } from '../../core/cache/keys';

const managedBy = 'ipaddress.kubernetes.io/managed-by';
const family = 'ipaddress.kubernetes.io/ip-family';
const allocator = 'ipallocator.k8s.io';
const apiVersion = 'networking.k8s.io/v1';

const { group, plural } = resources.ipAddresses;

export function ipAddressKey(address: string): string {
  return `${resourceKeyPrefix(group, plural)}${address}`;
}

/** The IPAddress that reserves a cluster IP for a Service. */
export function ipAddressOf(
  address: string,
  service: { readonly namespace: string; readonly name: string },
): IPAddress {
  return {
    apiVersion,
    kind: 'IPAddress',
    metadata: { name: address, labels: { [family]: ipFamily(address) ?? 'IPv4', [managedBy]: allocator } },
    spec: { parentRef: { resource: 'services', ...service } },
  };
}

/** Adds the metadata that the registry would set, since the object is written in the transaction of the Service. */
export function storedIpAddress(object: IPAddress, now: number): IPAddress {
  const time = formatTime(now);
  const owned: ManagedFieldsEntry = {
    manager: 'kube-apiserver',
    operation: 'Update',
    apiVersion,
    time,
    fieldsType: 'FieldsV1',
    fieldsV1: {
      'f:metadata': { 'f:labels': { '.': {}, [`f:${family}`]: {}, [`f:${managedBy}`]: {} } },
      'f:spec': { 'f:parentRef': { '.': {}, 'f:name': {}, 'f:namespace': {}, 'f:resource': {} } },
    },
  };
  const metadata = { ...object.metadata, uid: randomUUID(), creationTimestamp: time, managedFields: [owned] };
  return { ...object, metadata };
}

/** Whether the object belongs to a cluster IP. Users can create others, to keep Services from getting an address. */
export function isAllocated({ metadata }: DeepReadonly<IPAddress>): boolean {
  return metadata?.labels?.[managedBy] === allocator;
}
