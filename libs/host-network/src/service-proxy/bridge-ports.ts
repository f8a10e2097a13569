import { isInCidr } from '#network';
import { type Logger } from '#telemetry';
import { type HostFiles } from '../host/host-files';

/**
 * Sets hairpin mode on the ports of the pods' bridge, like the kubelet's `--hairpin-mode=hairpin-veth`. With `bridge-nf-call-iptables`, a packet that is
 * translated to a pod on the same bridge is bridged, not routed. A bridge does not send a frame back through the port that it came from unless hairpin mode
 * is on, so a pod could not reach itself through a Service.
 */
export class BridgePorts {
  /** Ports with hairpin mode. */
  private done = new Set<string>();

  constructor(
    private readonly clusterCidr: string,
    private readonly files: HostFiles,
    private readonly logger: Logger,
  ) {}

  /** Configures ports added since the last call. Call it before applying rules with new endpoints. Never rejects. */
  async allowHairpin(): Promise<void> {
    const done = new Set<string>();
    try {
      for (const { name, address } of await this.files.interfaces()) {
        if (!isInCidr(address, this.clusterCidr)) continue;
        for (const port of await this.files.list(`/sys/class/net/${name}/brif`)) {
          if (this.done.has(port) || (await this.allow(`/sys/class/net/${name}/brif/${port}/hairpin_mode`)))
            done.add(port);
        }
      }
    } catch (error) {
      this.logger.warn({ err: error }, "the ports of the pods' bridge cannot be listed");
    }
    this.done = done;
  }

  private async allow(path: string): Promise<boolean> {
    try {
      if ((await this.files.read(path)) !== '1') await this.files.write(path, '1');
      return true;
    } catch (error) {
      // The pod may have been deleted meanwhile.
      this.logger.debug({ err: error, path }, 'hairpin mode cannot be set on a bridge port');
      return false;
    }
  }
}
