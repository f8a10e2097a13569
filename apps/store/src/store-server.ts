import { isIP } from 'node:net';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { StoreError } from '#store';
import { type RunningComponent } from '#telemetry';
import { CONFIG, DEPENDENCIES, type StoreServerConfig, type StoreServerDependencies } from './config';
import { GrpcServer } from './grpc/grpc-server';
import { JsonGateway } from './json-gateway/json-gateway';
import { Member } from './member';
import { Rpc } from './rpc';
import { SharedPort } from './shared-port';

export interface RunningStoreServer extends RunningComponent {
  /** `host:port`, with the port that was picked. */
  readonly address: string;
}

/** Serves gRPC and the JSON gateway on one port. */
@Injectable()
export class StoreServer implements OnApplicationBootstrap, OnApplicationShutdown {
  /** `host:port`, with the port that was picked. */
  address = '';
  private port: SharedPort | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: StoreServerConfig,
    @Inject(DEPENDENCIES) private readonly dependencies: StoreServerDependencies,
    private readonly member: Member,
    private readonly rpc: Rpc,
    private readonly grpc: GrpcServer,
    private readonly json: JsonGateway,
  ) {}

  /** Rejects if the port is in use. */
  async onApplicationBootstrap(): Promise<void> {
    const { tls, host } = this.config;
    const { logger } = this.dependencies;
    this.port = new SharedPort({
      tls,
      onHttp2: (socket) => this.grpc.accept(socket),
      onHttp1: (socket) => this.json.accept(socket),
      onRefused: (names) => logger.warn({ names }, 'rejected a client: its common name is not in the allowed names'),
    });
    const port = await this.port.listen(host, this.config.port).catch((error: unknown) => {
      this.port?.close();
      throw error;
    });
    this.address = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    this.member.clientUrl = `${tls ? 'https' : 'http'}://${this.address}`;
    logger.info({ address: this.address }, 'serving');
  }

  async onApplicationShutdown(): Promise<void> {
    this.rpc.stopping.abort(new StoreError('closed', 'etcdserver: server stopped'));
    this.port?.close();
    await this.grpc.stop();
    await this.port?.destroy();
  }
}

/** Without client certificates every client has full access, so only loopback addresses are safe. */
export function checkSafe({ host, tls }: StoreServerConfig): void {
  if (tls?.clientCaPem !== undefined || isLoopback(host)) return;
  throw new Error(
    `the store holds every secret of the cluster: on ${host} it is served only to clients with certificates`,
  );
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}
