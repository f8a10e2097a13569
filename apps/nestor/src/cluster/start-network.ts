import { resources } from '#api';
import {
  createHostNetwork,
  createNetworkPolicies,
  createOverlay,
  createOverlayHost,
  createPolicyHost,
  createServiceProxy,
} from '#host-network';
import { type ComponentDependencies, users } from '#process';
import { nodeAddress, type Relay, RelayedPorts } from '#runtime';
import { type Logger, type RunningComponent } from '#telemetry';
import { type NodeAgentDependencies } from '../../../node-agent';
import { type NetworkPlan } from './network-plan';

/** What the agents call before pods get and lose their network. */
export type NetworkHooks = Pick<NodeAgentDependencies, 'beforeNetworkRemoval' | 'beforeSandbox' | 'beforeSigterm'>;

interface Surroundings {
  readonly cluster: string;
  readonly plan: NetworkPlan;
  readonly nodeNames: readonly string[];
  readonly localIp: string;
  /** Whether this process may use nftables. */
  readonly mayFilter: boolean;
  /** Opens ports in the host's network. Set if this process runs without root, in a user namespace. */
  readonly relay: Relay | undefined;
  readonly logger: Logger;
  /** Takes over components, which are stopped in reverse order. */
  readonly add: <T extends RunningComponent>(component: T) => T;
}

/** Works over any IP network between the nodes. The interface is created when the first remote node joins. */
export const overlayBackend = 'vxlan';

/** Starts the service proxy, network policies, and the overlay network to the pods of other machines. */
export async function startNetwork(
  { cluster, plan, nodeNames, localIp, mayFilter, relay, logger, add }: Surroundings,
  dependencies: ComponentDependencies,
): Promise<NetworkHooks> {
  const { clusterCidr, serviceCidr, gateway, ipv6 } = plan;
  const ipv6Ranges = ipv6 === undefined ? {} : { ipv6ClusterCidr: ipv6.clusterCidr, ipv6ServiceCidr: ipv6.serviceCidr };
  const network = mayFilter
    ? createHostNetwork({ cluster, clusterCidr, serviceCidr, ...ipv6Ranges, logger })
    : undefined;
  const component = dependencies.as(users.informers, 'kube-proxy');
  const proxy = add(
    await createServiceProxy(
      {
        cluster,
        clusterCidr,
        serviceCidr,
        gateway,
        ...(ipv6 === undefined ? {} : { ipv6 }),
        nodeNames,
        // Without nftables, the node has the cluster IPs itself, and the proxy forwards connections to them.
        ...(relay !== undefined && network === undefined
          ? { forwardsClusterIps: true, forwarderAddresses: ['127.0.0.1', nodeAddress] }
          : {}),
      },
      {
        ...component,
        ...(network === undefined ? {} : { network }),
        ...(relay === undefined ? {} : { nodePorts: new RelayedPorts(relay) }),
      },
    ),
  );
  const localNodes = new Set(nodeNames);
  // Without root, the node's network namespace is not reachable from other machines, so there is no overlay.
  if (network !== undefined && relay === undefined) {
    const ranges = { clusterCidr, ...(ipv6 === undefined ? {} : { ipv6ClusterCidr: ipv6.clusterCidr }) };
    const host = createOverlayHost({ cluster, ...ranges, localIp, logger });
    const options = { backend: overlayBackend, cluster, ...ranges, localIp, localNodes } as const;
    add(await createOverlay(options, { ...component, host }));
  }
  const hasIpv6 = ipv6 !== undefined;
  const policies = add(
    await createNetworkPolicies(
      { cluster, localNodes, localIp, hasIpv6, pods: resources.pods },
      { ...component, ...(mayFilter ? { host: createPolicyHost({ cluster, hasIpv6 }) } : {}) },
    ),
  );
  return {
    beforeSigterm: (pod) => proxy.beforeSigterm(pod),
    beforeNetworkRemoval: (pod, ip) => proxy.beforeNetworkRemoval(pod, ip),
    beforeSandbox: (pod, ip, ipv6) => policies.beforeSandbox(pod, ip, ipv6),
  };
}
