import {
  type BeforeApplicationShutdown,
  Injectable,
  type OnApplicationBootstrap,
  type OnModuleInit,
} from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type FastifyInstance } from 'fastify';
import { type Server } from 'node:https';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type DashboardConfig } from '../config';
import { servePage } from './page';

/** Listens when all modules are ready. */
@Injectable()
export class ServerService implements OnModuleInit, OnApplicationBootstrap, BeforeApplicationShutdown {
  private unsubscribeRenewal: (() => void) | undefined;

  constructor(
    private readonly adapterHost: HttpAdapterHost,
    @InjectConfig() private readonly config: DashboardConfig,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  async onModuleInit(): Promise<void> {
    const { httpAdapter } = this.adapterHost;
    await servePage(httpAdapter.getInstance<FastifyInstance>(), this.config.pageDirectory);
  }

  async onApplicationBootstrap(): Promise<void> {
    const { httpAdapter } = this.adapterHost;
    const { host, port, keyPair } = this.config;
    const server = httpAdapter.getHttpServer() as Server;
    this.unsubscribeRenewal = keyPair.onRenewed(() => {
      server.setSecureContext({ cert: keyPair.certificatePem, key: keyPair.keyPem });
    });
    await httpAdapter.listen(port, host);
    this.dependencies.logger.info({ address: server.address() }, 'serving the dashboard');
  }

  /** Browsers keep connections open for minutes. Nest closes the server afterwards. */
  beforeApplicationShutdown(): void {
    this.unsubscribeRenewal?.();
    const server = this.adapterHost.httpAdapter.getHttpServer() as Server;
    setImmediate(() => server.closeAllConnections());
  }
}
