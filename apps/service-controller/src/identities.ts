import { type ObjectClient } from '#client';
import { type AddressPool } from './load-balancers/address-pool';

/** The service accounts of the parts. The bootstrap RBAC policy has a role for each. */
export type ServiceControllerIdentity =
  'service-controller' | 'endpointslice-controller' | 'endpoint-controller' | 'endpointslicemirroring-controller';

export interface ServiceControllerConfig {
  /** A client with the identity `system:serviceaccount:kube-system:<identity>`. */
  clientAs(identity: ServiceControllerIdentity): ObjectClient;
  /** Upstream's `--max-endpoints-per-slice`. Default 100. */
  readonly maxEndpointsPerSlice?: number;
  /** Whether Services of type LoadBalancer get the addresses of the nodes. False if another controller assigns addresses. Default true. */
  readonly assignsNodeAddresses?: boolean;
  /** Addresses for Services of type LoadBalancer, instead of the nodes' addresses. */
  readonly addressPool?: AddressPool;
}
