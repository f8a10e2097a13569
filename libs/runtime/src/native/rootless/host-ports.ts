import { errorMessage, jsonEquals } from '#machinery';
import { type Logger } from '#telemetry';
import { type PortMapping, RuntimeError } from '../../container-runtime';
import { type MissingPort, type Relay, RelayedPorts, type WantedPort } from './relay';

/** Connects the network namespace of a node without root to the host's network. */
export interface RootlessNetwork {
  readonly relay: Relay;
  /** Why pods cannot open connections to the outside; absent if they can. */
  readonly problem?: string | undefined;
}

/** The host ports of pods on a node without root. */
export class HostPorts {
  private readonly ports: RelayedPorts;
  private missing: readonly MissingPort[] = [];

  constructor(
    relay: Relay,
    private readonly logger: Logger,
  ) {
    this.ports = new RelayedPorts(relay);
  }

  /** Opens new ports and closes those that are no longer wanted. Each call tries the refused ones again. */
  async follow(mappings: readonly (PortMapping & { readonly podIp: string })[]): Promise<void> {
    const earlier = this.missing;
    this.missing = await this.ports.follow(mappings.flatMap(wantedPort));
    for (const { port, error } of this.missing)
      if (!earlier.some((one) => jsonEquals(one.port, port)))
        this.logger.warn(`cannot open host port: ${errorMessage(error)}`);
  }

  /** Pods start concurrently, so one `follow` may open the ports of several. @throws RuntimeError if a port of this pod is not open */
  check(podIp: string | undefined): void {
    const refused = this.missing.find(({ port }) => port.target.ip === podIp);
    if (refused !== undefined)
      throw new RuntimeError('create-failed', `cannot open host port: ${errorMessage(refused.error)}`);
  }

  close(): void {
    this.ports.close();
  }
}

function wantedPort({
  podIp,
  containerPort,
  hostPort,
  hostIp,
  protocol,
}: PortMapping & { readonly podIp: string }): WantedPort[] {
  const transport = protocol.toLowerCase();
  if (transport !== 'tcp' && transport !== 'udp') return [];
  const ip = hostIp === undefined || hostIp === '' ? '0.0.0.0' : hostIp;
  return [{ protocol: transport, at: { ip, port: hostPort }, target: { ip: podIp, port: containerPort } }];
}
