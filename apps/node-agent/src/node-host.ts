import { join } from 'node:path';
import { hostNetworkError, podNetworkOptions } from '#host-network';
import { nthAddress, type OverlayBackend } from '#network';
import { type ComponentContext, hostAddresses, withHostMutex } from '#process';
import {
  type ContainerRuntime,
  createDockerRuntime,
  createFakeRuntime,
  createNativeRuntime,
  type DockerRuntime,
  type NativeRuntime,
  type Relay,
  type RootlessNetwork,
} from '#runtime';
import { type AgentSettings } from './settings';

/** What this machine offers to its nodes. */
export interface NodeHost {
  readonly nodeIp: string;
  /** Why this process cannot use nftables. */
  readonly networkError: string | undefined;
  /** Undefined: pods of other machines are not reachable. */
  readonly overlay: OverlayBackend | undefined;
  /** Opens ports in the host's network. Set if this process runs without root, in a user namespace. */
  readonly relay: Relay | undefined;
  /** Each creates the runtime of one node. All nodes and `nestor image` share the images. */
  readonly runtimes: {
    readonly docker: (node: string) => DockerRuntime;
    readonly native: (node: string) => NativeRuntime;
    readonly fake: (node: string) => ContainerRuntime;
  };
}

/** Changes nothing on the machine. */
export async function inspectHost(
  settings: AgentSettings,
  { clock, random, logger }: ComponentContext,
  rootless?: RootlessNetwork,
): Promise<NodeHost> {
  const { DATA_DIR: root, NODE_IP: nodeIp = hostAddresses()[0] ?? '127.0.0.1' } = settings;
  const networkError = settings.RUNTIME === 'fake' ? 'pods are simulated' : await hostNetworkError();
  const mayFilter = networkError === undefined;
  // Other machines cannot reach the network namespace of a node without root.
  const overlay = settings.OVERLAY !== 'none' && mayFilter && rootless === undefined ? settings.OVERLAY : undefined;
  const proxyMasquerades = settings.SERVICE_PROXY && mayFilter;
  const [clusterCidr, ipv6] = settings.CLUSTER_CIDR;
  const common = {
    cluster: settings.CLUSTER_NAME,
    clusterCidr,
    gateway: nthAddress(clusterCidr, 1),
    ipv6: ipv6 === undefined ? undefined : { clusterCidr: ipv6, gateway: nthAddress(ipv6, 1) },
    ...(await podNetworkOptions({ proxyMasquerades, localIp: nodeIp, backend: overlay })),
    clock,
    random,
    logger,
  };
  const shared = (...path: string[]) => ({ directory: join(root, ...path), mutex: withHostMutex });
  const runtimes: NodeHost['runtimes'] = {
    docker: (node) => createDockerRuntime({ ...common, node, imageVolumes: shared('nodes', node, 'image-volumes') }),
    native: (node) =>
      createNativeRuntime({
        ...common,
        node,
        rootless,
        directory: join(root, 'native', node),
        images: shared('images'),
      }),
    fake: () => createFakeRuntime({ clock, random }),
  };
  return { nodeIp, networkError, overlay, relay: rootless?.relay, runtimes };
}
