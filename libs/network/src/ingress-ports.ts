import { type EndpointSlice } from '#api';
import { type DeepReadonly } from '#machinery';
import { serviceNameLabel } from './labels';

/** Each replica of the ingress has an EndpointSlice of this Service, with the addresses and ports of its host that it listens on. */
export const ingressService = { namespace: 'kube-system', name: 'nestor-ingress' } as const;

export function isIngressSlice({ metadata }: DeepReadonly<EndpointSlice>): boolean {
  return (
    metadata?.namespace === ingressService.namespace && metadata.labels?.[serviceNameLabel] === ingressService.name
  );
}
