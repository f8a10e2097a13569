import { type BeforeApplicationShutdown, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import { announceReplica } from '#serving/announcer';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { hasReason } from '#machinery';
import { type RunningComponent } from '#telemetry';
import { ApiRegistry } from './api-registry';
import { ApiRegistration, endpointName, publishEndpoint } from './registration';
import { type ServerConfig } from './server-config';
import { TrustedProxies } from './trusted-proxies';

/** Between two reads of the gateways' CA. */
const caMs = 60_000;

/**
 * Listens, and publishes the server in the cluster. Does not delay the start of the process: without the API it retries until
 * it is stopped.
 */
@Injectable()
export class ServerService implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private readonly stopping = new AbortController();
  private announcing: Promise<RunningComponent | undefined> = Promise.resolve(undefined);
  private ca = '';
  private caUntil = -Infinity;
  private unsubscribeRenewal: (() => void) | undefined;

  constructor(
    private readonly adapterHost: HttpAdapterHost,
    private readonly registry: ApiRegistry,
    private readonly proxies: TrustedProxies,
    @InjectConfig() private readonly config: { readonly server?: ServerConfig },
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  onApplicationBootstrap(): void {
    const { server: config } = this.config;
    if (config === undefined) return;
    const { clock, random, logger } = this.dependencies;
    const { client, keyPair, service } = config;
    this.unsubscribeRenewal = keyPair.onRenewed(() => this.renew(config));
    const registration = new ApiRegistration(client, clock, config);
    const replica = {
      name: endpointName(config),
      managedBy: service.managedBy,
      description: `endpoint of the ${service.description}`,
      publish: () => this.publish(config, registration),
    };
    const { signal } = this.stopping;
    this.announcing = announceReplica(replica, { client, clock, random, logger, signal }).catch((error: unknown) => {
      if (!signal.aborted) logger.error({ err: error }, `the ${service.description} does not start`);
      return undefined;
    });
  }

  /** Nest closes the server afterwards. */
  async beforeApplicationShutdown(): Promise<void> {
    this.unsubscribeRenewal?.();
    this.stopping.abort(new Error('stopped'));
    await (await this.announcing)?.stop();
    await this.removeApis();
  }

  private async removeApis(): Promise<void> {
    const { server: config } = this.config;
    if (config?.service.isOptional !== true) return;
    const { clock, logger } = this.dependencies;
    const registration = new ApiRegistration(config.client, clock, config);
    for (const api of this.registry.all) {
      await registration.remove(api).catch((error: unknown) => {
        if (!hasReason(error, 'NotFound')) logger.warn({ err: error }, 'an APIService could not be removed');
      });
    }
  }

  private async publish(config: ServerConfig, registration: ApiRegistration): Promise<void> {
    await this.updateCa(config);
    const address = config.advertisedAddress();
    if (address === undefined) throw new Error('this machine has no address besides loopback');
    await publishEndpoint(config, address, await this.listen(config));
    for (const api of this.registry.all) if (api.isWanted?.() !== false) await registration.ensure(api);
  }

  /** Gateways may get certificates of another CA. */
  private async updateCa(config: ServerConfig): Promise<void> {
    const now = this.dependencies.clock.monotonic();
    if (now < this.caUntil) return;
    const ca = await this.proxies.read(config.client);
    this.caUntil = now + caMs;
    if (ca === this.ca) return;
    this.ca = ca;
    this.renew(config);
  }

  /** @returns the port */
  private async listen({ host, port, service }: ServerConfig): Promise<number> {
    if (!this.server.listening) {
      await this.adapterHost.httpAdapter.listen(port, host);
      this.dependencies.logger.info({ address: this.server.address() }, `${service.description} listens`);
    }
    return (this.server.address() as AddressInfo).port;
  }

  /** New connections use the current certificate and CA. */
  private renew({ keyPair, caPem }: ServerConfig): void {
    const { certificatePem: cert, keyPem: key } = keyPair;
    // Without `ca`, certificates of all public CAs would be accepted.
    this.server.setSecureContext({ cert, key, ca: this.ca === '' ? caPem : this.ca });
  }

  private get server(): Server {
    return this.adapterHost.httpAdapter.getHttpServer() as Server;
  }
}
