import {
  type BeforeApplicationShutdown,
  Injectable,
  type OnApplicationBootstrap,
  type OnModuleInit,
} from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type FastifyInstance } from 'fastify';
import { once } from 'node:events';
import { type Server } from 'node:https';
import { createServer, type Server as TlsServer } from 'node:tls';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type DashboardConfig } from '../config';
import { servePage } from './page';

const HANDSHAKE_MS = 10_000;

/** Listens when all modules are ready. */
@Injectable()
export class ServerService implements OnModuleInit, OnApplicationBootstrap, BeforeApplicationShutdown {
  private unsubscribeRenewal: (() => void) | undefined;
  private ingressListener: TlsServer | undefined;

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
    const { host, port, keyPair, ingress } = this.config;
    const server = httpAdapter.getHttpServer() as Server;
    this.unsubscribeRenewal = keyPair.onRenewed(() => {
      server.setSecureContext({ cert: keyPair.certificatePem, key: keyPair.keyPem });
    });
    await httpAdapter.listen(port, host);
    if (ingress !== undefined) {
      const { pem } = ingress;
      const options = {
        key: pem,
        cert: pem,
        ca: pem,
        requestCert: true,
        noDelay: true,
        handshakeTimeout: HANDSHAKE_MS,
      };
      this.ingressListener = createServer(options, (socket) => server.emit('secureConnection', socket));
      this.ingressListener.on('tlsClientError', (_, socket) => socket.destroy());
      await once(this.ingressListener.listen(ingress.port, ingress.host), 'listening');
    }
    this.dependencies.logger.info({ address: server.address() }, 'serving the dashboard');
  }

  /** Browsers keep connections open for minutes. Nest closes the server afterwards. */
  beforeApplicationShutdown(): void {
    this.unsubscribeRenewal?.();
    this.ingressListener?.close();
    const server = this.adapterHost.httpAdapter.getHttpServer() as Server;
    setImmediate(() => server.closeAllConnections());
  }
}
