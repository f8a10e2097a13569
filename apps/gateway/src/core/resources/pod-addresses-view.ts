import { formatGroupVersion, resources, schemaFor } from '#api';
import { type Conversion } from '#kinds';
import { type KubernetesObject } from '#machinery';
import { podAddresses, podAddressOf } from '#pods';

const { group, version, kind } = podAddresses;
const apiVersion = formatGroupVersion(group, version);

const conversion: Conversion<KubernetesObject> = {
  storage: resources.pods,
  fromStorage: (pod) => ({ kind, apiVersion, ...podAddressOf(pod) }) as KubernetesObject,
  toStorage: () => {
    throw new TypeError(`${kind} is read-only`);
  },
};

/** `podAddresses` from the stored pods. */
export const podAddressesView = {
  definition: podAddresses,
  strategy: { resource: podAddresses, conversion },
  // There is no Protobuf message for it.
  schema: { ...schemaFor('', 'v1', 'Pod'), unstructured: true },
};
