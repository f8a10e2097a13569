import { type ContainerCreateOptions, type ContainerInfo } from 'dockerode';
import { type Logger } from '#telemetry';
import { type SandboxConfig } from '../container-runtime';
import { interfaceOf, NativeNetwork } from '../native/network/native-network';
import { type Relay } from '../native/rootless/relay';
import { SyscallHelper } from '../native/syscall-helper';
import { type PodNetworkConfig } from '../pod-network-config';
import { interfacesOf } from '../stats/interface-stats';
import { type Engine } from './engine';
import { keys, type PodAddresses, podAddressesOf } from './labels';

/** Says that this process runs in a container on the engine, and sees the processes of the engine's host. */
export interface NodeContainer {
  /** The container whose network namespace is the node's. */
  readonly id: string;
  /** Opens host ports on the user's machine. */
  readonly relay: Relay;
}

/**
 * The pod network of a node that is itself a container. The engine starts sandboxes without a network, and this class connects them
 * to a bridge in the node's namespace, as a CNI plugin would. So nothing depends on where the engine keeps its own bridges.
 */
export class NodeContainerNetwork {
  private readonly syscalls = new SyscallHelper('/');
  private readonly network: NativeNetwork;
  /** Of the running sandboxes, by ID. */
  private readonly connected = new Map<string, PodAddresses>();

  constructor(
    private readonly engine: Engine,
    config: PodNetworkConfig & { readonly node: string; readonly logger: Logger },
    private readonly container: NodeContainer,
  ) {
    this.network = new NativeNetwork(config, config.node, this.syscalls, config.logger, container);
  }

  ensure(): Promise<void> {
    return this.network.ensure();
  }

  /** Takes over the sandboxes of an earlier process, which may have ended before it had connected one. */
  async resume(sandboxes: readonly ContainerInfo[]): Promise<void> {
    await this.ensure();
    const interfaces = new Set((await interfacesOf(process.pid)).map(({ name }) => name));
    for (const { Id, Labels, State } of sandboxes) {
      const addresses = podAddressesOf(Labels);
      if (addresses === undefined || State !== 'running') continue;
      if (!interfaces.has(interfaceOf(Id))) await this.plug(Id, addresses);
      this.connected.set(Id, addresses);
    }
    await this.applyFilter();
  }

  /** Changes the options of a sandbox or container, so that the engine leaves the network to this class. */
  adapt<T extends ContainerCreateOptions>(options: T, { hostNetwork, ip, ipv6, portMappings }: SandboxConfig): T {
    const host = { ...options.HostConfig, UTSMode: undefined, PortBindings: undefined };
    const own = { ...options, NetworkingConfig: undefined, ExposedPorts: undefined };
    if (hostNetwork) return { ...own, HostConfig: { ...host, NetworkMode: `container:${this.container.id}` } };
    if (options.Labels?.[keys.type] !== 'podsandbox') return options;
    const label = ip === undefined ? {} : { [keys.addresses]: JSON.stringify({ ip, ipv6, portMappings }) };
    return { ...own, Labels: { ...options.Labels, ...label }, HostConfig: { ...host, NetworkMode: 'none' } };
  }

  async connect(id: string, { hostNetwork, ip, ipv6, portMappings }: SandboxConfig): Promise<void> {
    if (hostNetwork || ip === undefined) return;
    await this.plug(id, { ip, ipv6, portMappings });
    this.connected.set(id, { ip, ipv6, portMappings });
    if (portMappings.length > 0) await this.applyFilter();
    this.network.hostPorts?.check(ip);
  }

  /** Idempotent. */
  async disconnect(id: string): Promise<void> {
    const { portMappings = [] } = this.connected.get(id) ?? {};
    this.connected.delete(id);
    await this.network.disconnect(id);
    if (portMappings.length > 0) await this.applyFilter();
  }

  async close(): Promise<void> {
    this.network.close();
    await this.syscalls.close();
  }

  private async plug(id: string, { ip, ipv6 }: PodAddresses): Promise<void> {
    const { State } = await this.engine.call((docker) => docker.inspectContainer(id), 'not-found');
    await this.network.connect(id, State.Pid, ip, ipv6);
  }

  private applyFilter(): Promise<void> {
    return this.network.applyFilter(() => [...this.connected.values()]);
  }
}
