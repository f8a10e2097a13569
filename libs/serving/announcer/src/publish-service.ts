import { type DiscoveryEndpointPort, type EndpointSlice, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { serviceNameLabel } from '#network';
import { ensureObject } from './ensure-object';

export interface PublishedService {
  /** Without selector, since its endpoints are not pods. */
  readonly service: Service;
  /** The endpoints of this replica. */
  readonly slice: EndpointSlice;
}

/** Creates or updates a Service and the EndpointSlice of this replica. Writes only what differs. */
export async function publishService(client: ObjectClient, { service, slice }: PublishedService): Promise<void> {
  await ensureObject(client, resources.services, service, (is, wanted) => ({
    ...is,
    metadata: { ...is.metadata, labels: { ...is.metadata?.labels, ...wanted.metadata?.labels } },
    spec: { ...is.spec, selector: undefined, ports: wanted.spec?.ports },
  }));
  await ensureObject(client, resources.endpointSlices, slice, (is, wanted) => ({
    ...is,
    metadata: { ...is.metadata, labels: { ...is.metadata?.labels, ...wanted.metadata?.labels } },
    endpoints: wanted.endpoints,
    ports: wanted.ports,
  }));
}

/** The EndpointSlice of one replica of a Service. @param addresses IPv4 */
export function sliceOf(
  { metadata }: Service,
  options: {
    readonly name: string;
    readonly managedBy: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly addresses: readonly string[];
    readonly ports: readonly DiscoveryEndpointPort[];
  },
): EndpointSlice {
  const { name, managedBy, labels, addresses, ports } = options;
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace: metadata?.namespace,
      name,
      labels: {
        ...labels,
        [serviceNameLabel]: metadata?.name ?? '',
        'endpointslice.kubernetes.io/managed-by': managedBy,
      },
    },
    addressType: 'IPv4',
    endpoints: addresses.map((address) => ({
      addresses: [address],
      conditions: { ready: true, serving: true, terminating: false },
    })),
    ports: [...ports],
  };
}
