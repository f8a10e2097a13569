import { type NetworkCreateOptions, type NetworkInspectInfo } from 'dockerode';
import { type Logger } from '#telemetry';
import { RuntimeError } from '../container-runtime';
import { bridgeName, type PodNetworkConfig } from '../pod-network-config';
import { type Engine } from './engine';
import { messageOf } from './errors';
import { addBridgeAddresses } from './ipv6';
import { keys } from './labels';

const masqueradeOption = 'com.docker.network.bridge.enable_ip_masquerade';
const gatewayModeOption = 'com.docker.network.bridge.gateway_mode_ipv4';

/**
 * From this major version on, the engine drops traffic from other hosts to ports that are not published, unless the network's
 * gateway mode is `nat-unprotected`.
 */
const protectedSince = 28;

export function networkName({ name, cluster }: Pick<PodNetworkConfig, 'name' | 'cluster'>): string {
  return name ?? `nestor-${cluster}`;
}

/** The cluster's bridge network, created on first use. Agents of several nodes may call `ensure` at the same time. */
export class PodNetwork {
  private ready: Promise<void> | undefined;

  constructor(
    private readonly engine: Engine,
    private readonly config: PodNetworkConfig,
    private readonly logger: Logger,
  ) {}

  get name(): string {
    return networkName(this.config);
  }

  /**
   * Creates the network unless it exists. A network with outdated options, of an older version of Nestor or from before an
   * upgrade of the engine, is replaced if no container uses it; otherwise a warning says how to replace it.
   */
  ensure(): Promise<void> {
    this.ready ??= this.connect().catch((error: unknown) => {
      this.ready = undefined;
      throw error;
    });
    return this.ready;
  }

  /** Makes the next `ensure` check the network again: it was removed, or the engine was restarted. */
  forget(): void {
    this.ready = undefined;
  }

  private async connect(): Promise<void> {
    await this.create();
    const { ipv6 } = this.config;
    if (ipv6 === undefined) return;
    try {
      await addBridgeAddresses(bridgeName(this.config), ipv6);
    } catch (error) {
      this.logger.warn({ err: error }, 'IPv6 addresses of pods do not work: their bridge cannot have one');
    }
  }

  private async create(): Promise<void> {
    const { Version } = await this.engine.call((docker) => docker.version());
    const options = this.options(Number.parseInt(Version, 10));
    const existing = await this.find();
    if (existing !== undefined && !(await this.isRemovedAsOutdated(existing, options))) return;
    try {
      await this.engine.call((docker) => docker.createNetwork(options), 'create-failed');
    } catch (error) {
      // Another agent may have created it in the meantime: its name, bridge or addresses are then in use.
      if ((await this.find()) !== undefined) return;
      const { clusterCidr } = this.config;
      const code = error instanceof RuntimeError ? error.code : 'create-failed';
      throw new RuntimeError(code, `cannot create the network ${this.name} (${clusterCidr}): ${messageOf(error)}`);
    }
  }

  private async find(): Promise<NetworkInspectInfo | undefined> {
    const filters = { name: [`^${this.name}$`] };
    const [found] = await this.engine.call((docker) => docker.listNetworks({ filters }));
    return found;
  }

  private async isRemovedAsOutdated(found: NetworkInspectInfo, wanted: NetworkCreateOptions): Promise<boolean> {
    const effects = outdatedEffects(found.Options ?? {}, wanted.Options ?? {});
    if (found.EnableIPv6) effects.push('host ports do not work for IPv6');
    if (effects.length === 0) return false;
    const context = { network: this.name, effects };
    try {
      const { Containers } = await this.engine.call((docker) => docker.inspectNetwork(found.Id), 'not-found');
      if (Object.keys(Containers ?? {}).length === 0) {
        await this.engine.call((docker) => docker.removeNetwork(found.Id), 'invalid-argument');
        this.logger.info(context, 'replacing the pod network, whose options are outdated');
        return true;
      }
    } catch (error) {
      if (!(error instanceof RuntimeError) || error.code === 'unavailable') throw error;
      // Another agent has replaced it.
      if (error.code === 'not-found') return true;
      context.effects.push(error.message);
    }
    this.logger.warn(
      context,
      `the options of the pod network are outdated. To replace it, drain its nodes, run "docker network rm ${this.name}" and restart Nestor`,
    );
    return false;
  }

  private options(major: number): NetworkCreateOptions {
    const { cluster, clusterCidr, gateway, isMasqueraded = true, mtu } = this.config;
    return {
      Name: this.name,
      Driver: 'bridge',
      CheckDuplicate: true,
      IPAM: { Driver: 'default', Config: [{ Subnet: clusterCidr, Gateway: gateway }] },
      Options: {
        'com.docker.network.bridge.name': bridgeName(this.config),
        ...(isMasqueraded ? {} : { [masqueradeOption]: 'false' }),
        ...(mtu === undefined ? {} : { 'com.docker.network.driver.mtu': String(mtu) }),
        ...(major >= protectedSince ? { [gatewayModeOption]: 'nat-unprotected' } : {}),
      },
      Labels: { [keys.cluster]: cluster },
    };
  }
}

type Options = Readonly<Record<string, string>>;

/** What does not work because an existing network lacks options that a new one would have. */
function outdatedEffects(found: Options, wanted: Options): string[] {
  const isMissing = (option: string): boolean => wanted[option] !== undefined && found[option] !== wanted[option];
  return [
    ...(isMissing(masqueradeOption) ? ["pods of other hosts see this host's address instead of the pods'"] : []),
    ...(isMissing(gatewayModeOption) ? ['other hosts cannot reach the pods'] : []),
  ];
}
