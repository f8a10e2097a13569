import { type Backend, type Decision, type RuleSet, type ServicePortRule } from '#network';
import { type BaseDependencies } from '#telemetry';
import { ForwarderTarget } from './forwarder-target';
import { TcpForwarder } from './tcp-forwarder';
import { UdpForwarder } from './udp-forwarder';

export interface UserspaceForwarderOptions extends BaseDependencies {
  /** Addresses on which to serve node ports. Those that the host does not have are skipped. */
  readonly addresses: readonly string[];
  /** Whether to serve cluster IPs too, which must be local addresses of this host. */
  readonly forwardsClusterIps?: boolean;
}

interface Port {
  readonly key: string;
  readonly protocol: 'tcp' | 'udp';
  readonly addresses: readonly string[];
  readonly port: number;
  readonly decision: Decision;
  readonly affinitySeconds: number | undefined;
  readonly flowEndpoints: readonly Backend[];
}

interface Listener {
  readonly target: ForwarderTarget;
  readonly forwarders: readonly (TcpForwarder | UdpForwarder)[];
}

/**
 * Serves node ports on loopback addresses in this process, since the kernel translates packets from 127.0.0.1 only with `route_localnet`, which makes
 * loopback reachable from the network. Ports without endpoints are closed, so clients are refused as on other addresses.
 */
export class UserspaceForwarder {
  /** By node port (`tcp/30080`) or cluster IP and port (`tcp/10.96.0.10:53`). */
  private readonly listeners = new Map<string, Listener>();
  /** Forwarders that stopped listening but may have open connections. */
  private readonly retired = new Set<TcpForwarder>();
  private isStopped = false;

  constructor(private readonly options: UserspaceForwarderOptions) {}

  /**
   * Opens, updates and closes ports to match the rule set. Must not be called again before it has resolved. Resolves to the ports that cannot be opened
   * because another process uses them; every call retries those.
   */
  async update({ rules }: RuleSet): Promise<string[]> {
    const failed: string[] = [];
    const wanted = new Set<string>();
    for (const wantedPort of rules.flatMap((rule) => this.ports(rule))) {
      const { key, addresses, port, protocol, decision, affinitySeconds, flowEndpoints } = wantedPort;
      if (decision.kind !== 'balance' || this.isStopped) continue;
      wanted.add(key);
      const listener = this.listeners.get(key);
      const target = listener?.target ?? this.createTarget();
      target.update(decision.backends, affinitySeconds);
      for (const forwarder of listener?.forwarders ?? [])
        if (forwarder instanceof UdpForwarder) forwarder.keepOnly(flowEndpoints);
      if (listener === undefined && !(await this.open(key, protocol, addresses, port, target))) failed.push(key);
    }
    for (const [key, { forwarders }] of this.listeners) {
      if (wanted.has(key)) continue;
      this.listeners.delete(key);
      for (const forwarder of forwarders) {
        forwarder.close();
        if (forwarder instanceof TcpForwarder) this.retired.add(forwarder);
      }
    }
    for (const forwarder of this.retired) {
      if (forwarder.connections === 0) this.retired.delete(forwarder);
    }
    return failed;
  }

  /** Closes all listeners and connections. */
  stop(): void {
    this.isStopped = true;
    for (const { forwarders } of this.listeners.values()) for (const forwarder of forwarders) forwarder.destroy();
    for (const forwarder of this.retired) forwarder.destroy();
    this.listeners.clear();
    this.retired.clear();
  }

  private ports(rule: ServicePortRule): Port[] {
    const { protocol, nodePort, port, clusterIp, cluster, internal, affinitySeconds, flowEndpoints } = rule;
    if (protocol === 'sctp') return [];
    const { addresses, forwardsClusterIps = false } = this.options;
    const common = { protocol, affinitySeconds, flowEndpoints };
    const ports: Port[] = [];
    if (nodePort !== undefined) {
      ports.push({ ...common, key: `${protocol}/${nodePort}`, addresses, port: nodePort, decision: cluster });
    }
    if (forwardsClusterIps) {
      const key = `${protocol}/${clusterIp}:${port}`;
      ports.push({ ...common, key, addresses: [clusterIp], port, decision: internal });
    }
    return ports;
  }

  private createTarget(): ForwarderTarget {
    const { clock, random } = this.options;
    return new ForwarderTarget(random, () => clock.monotonic());
  }

  /** Listens on all addresses that the host has. If the port is in use on one of them, it listens on none. */
  private async open(
    key: string,
    protocol: 'tcp' | 'udp',
    addresses: readonly string[],
    port: number,
    target: ForwarderTarget,
  ): Promise<boolean> {
    const { clock, logger } = this.options;
    const forwarders: (TcpForwarder | UdpForwarder)[] = [];
    let isTaken = false;
    for (const address of addresses) {
      try {
        forwarders.push(
          protocol === 'tcp'
            ? await TcpForwarder.listen(address, port, target, logger)
            : await UdpForwarder.listen(address, port, target, clock, logger),
        );
      } catch (error) {
        if (isAddressMissing(error)) continue;
        logger.warn({ err: error, address, port, protocol }, 'a port cannot be opened');
        isTaken = true;
        break;
      }
    }
    if (isTaken || this.isStopped || forwarders.length === 0) {
      for (const forwarder of forwarders) forwarder.destroy();
      return false;
    }
    this.listeners.set(key, { target, forwarders });
    return true;
  }
}

/** Whether the host lacks the address or its family; many hosts have no ::1. */
function isAddressMissing(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT';
}
