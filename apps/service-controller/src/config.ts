import { type Identities } from '#controller';
import { type AddressPool } from './load-balancers/address-pool';

export interface ServiceControllerConfig extends Pick<Identities, 'clientAs'> {
  /** Upstream's `--max-endpoints-per-slice`. Default 100. */
  readonly maxEndpointsPerSlice?: number;
  /** Whether Services of type LoadBalancer get the addresses of the nodes. False if another controller assigns addresses. Default true. */
  readonly assignsNodeAddresses?: boolean;
  /** Set if load balancers are on the user's `localhost`: the lowest port that can be opened there. */
  readonly lowestLocalhostPort?: number;
  /** Addresses for Services of type LoadBalancer, instead of the nodes' addresses. */
  readonly addressPool?: AddressPool;
}
