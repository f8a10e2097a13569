import { errorMessage } from '#machinery';
import { type PortMapping, RuntimeError } from '../../container-runtime';
import { type Relay, RelayedPorts, type WantedPort } from './relay';

/** Connects the network namespace of a node without root to the host's network. */
export interface RootlessNetwork {
  readonly relay: Relay;
  /** Why pods cannot open connections to the outside; absent if they can. */
  readonly problem?: string | undefined;
}

/** The host ports of pods on a node without root. */
export class HostPorts {
  private readonly ports: RelayedPorts;
  private known: ReadonlySet<string> = new Set();

  constructor(relay: Relay) {
    this.ports = new RelayedPorts(relay);
  }

  /** Opens new ports and closes those that are no longer wanted. Rejects with `RuntimeError` if a new port cannot be opened. */
  async follow(mappings: readonly (PortMapping & { readonly podIp: string })[]): Promise<void> {
    const wanted = mappings.flatMap(wantedPort);
    const { known } = this;
    this.known = new Set(wanted.map((port) => JSON.stringify(port)));
    const missing = await this.ports.follow(wanted);
    // Report a failure only to the pod that asks for the port, not again to pods that start later.
    const refused = missing.find(({ port }) => !known.has(JSON.stringify(port)));
    if (refused === undefined) return;
    const message = errorMessage(refused.error);
    throw new RuntimeError('create-failed', `cannot open host port: ${message}`);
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
