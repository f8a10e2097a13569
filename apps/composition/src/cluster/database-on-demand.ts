import { type LocalServer, type LocalServerOptions, type PostgresServer, type ServerAddress } from '#postgres';
import { type RunningComponent } from '#telemetry';

/** The cluster's own PostgreSQL server. Its code is loaded on first use, since most clusters need none. */
export class DatabaseOnDemand implements PostgresServer, RunningComponent {
  readonly name = 'postgres';
  private server: Promise<LocalServer> | undefined;

  constructor(private readonly options: LocalServerOptions) {}

  async address(): Promise<ServerAddress> {
    this.server ??= import('#postgres').then(({ LocalServer: Server }) => new Server(this.options));
    return (await this.server).address();
  }

  async stop(): Promise<void> {
    await (await this.server)?.stop();
  }
}
