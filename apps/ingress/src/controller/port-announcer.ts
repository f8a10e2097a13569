import { createHash } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { hostname } from 'node:os';
import { Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { announceReplica, publishService, sliceOf } from '#serving/announcer';
import { type DiscoveryEndpointPort, type Service } from '#api';
import { type ControllerDependencies, deepEqualSemantic, InjectConfig, InjectDependencies } from '#controller';
import { ingressService } from '#network';
import { hostAddresses } from '#process';
import { type RunningComponent } from '#telemetry';
import { type IngressConfig } from '../config';
import { isLocalAddress } from '../table/networks';
import { type OpenPort, RoutingService } from './routing.service';

const managedBy = 'ingress.nestor';
const service: Service = { apiVersion: 'v1', kind: 'Service', metadata: ingressService, spec: { clusterIP: 'None' } };

/**
 * Publishes the addresses and ports of this replica in an EndpointSlice. The ingress is a process of the host, so the cluster would not know
 * otherwise that LoadBalancer Services must leave these ports alone, and that egress policies apply to them.
 */
@Injectable()
export class PortAnnouncer implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly name: string;
  private readonly stopping = new AbortController();
  private announcer: Promise<RunningComponent | undefined> | undefined;
  private publishing: Promise<unknown> = Promise.resolve();
  private ports: readonly DiscoveryEndpointPort[] = [];

  constructor(
    private readonly routing: RoutingService,
    @InjectConfig() private readonly config: IngressConfig,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    const replica = createHash('sha256').update(`${hostname()} ${config.host}:${config.httpPort}`).digest('hex');
    this.name = `${ingressService.name}-${replica.slice(0, 10)}`;
  }

  onApplicationBootstrap(): void {
    this.routing.watchPorts((ports) => this.update(ports));
  }

  async onApplicationShutdown(): Promise<void> {
    this.stopping.abort(new Error('stopped'));
    await this.publishing;
    await (await this.announcer)?.stop();
  }

  /** Requests are served meanwhile: the API may refuse the write for as long as a webhook is down. */
  private update(open: readonly OpenPort[]): void {
    const ports = open.map(({ port, protocol }) => ({ name: `${protocol.toLowerCase()}-${port}`, port, protocol }));
    const { signal } = this.stopping;
    if (signal.aborted || deepEqualSemantic(ports, this.ports)) return;
    this.ports = ports;
    const onError = (error: unknown): undefined => {
      if (!signal.aborted)
        this.dependencies.logger.warn({ err: error }, 'the ports of the ingress are not published yet');
      return undefined;
    };
    // The announcer publishes again every 10 s, which also repeats a failed write.
    if (this.announcer !== undefined) return void this.publish().catch(onError);
    const replica = { name: this.name, managedBy, description: 'ingress endpoint', publish: () => this.publish() };
    const isReplaced = this.config.succession?.isReplaced;
    this.announcer = announceReplica(replica, { ...this.dependencies, signal, isReplaced }).catch(onError);
  }

  /** One write at a time, so that an older list of ports cannot replace a newer one. */
  private publish(): Promise<void> {
    const published = this.publishing.then(() => {
      const { host } = this.config;
      const listening = host === '0.0.0.0' || host === '::' ? hostAddresses() : [host];
      const addresses = listening.filter((address) => isIPv4(address) && !isLocalAddress(address));
      const slice = sliceOf(service, { name: this.name, managedBy, addresses, ports: this.ports });
      return publishService(this.dependencies.client, { service, slice });
    });
    this.publishing = published.catch(() => undefined);
    return published;
  }
}
