import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, type ServerAddress } from '#cluster';
import { hasReason, ignoring, unlessAborted, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { describeFailure, type ModuleStatus } from '../module-status';
import { type RepeatedTask } from '../repeated-task';
import { ServerList } from '../server-list';
import { dashboardKeyFile } from '../processes/dashboard-key';
import { LogServiceHost } from '../processes/log-service-host';
import { OptionalServices } from '../processes/optional-services';
import { certificateKey, publishDomain, withdrawDomain } from './domain-objects';

const PASS_MS = 5_000;

/** Keeps the dashboard running on one server and reachable at `dashboardDomain`. Without that setting, it removes the route. */
@Injectable()
export class DashboardDomain implements OnApplicationBootstrap {
  private wasHost = false;
  private task: RepeatedTask | undefined;

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly services: OptionalServices,
    private readonly logsHost: LogServiceHost,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    this.task = this.lifetime.repeat({
      name: 'dashboard-domain',
      pauseMs: PASS_MS,
      run: () => this.update(),
      isReportedByOwner: true,
    });
  }

  status(): ModuleStatus {
    const { self, config } = this.local;
    return {
      lines: this.wasHost ? [`dashboard: https://${config.options.dashboardDomain}`] : [],
      problems: describeFailure('dashboard-domain-failing', self.name, this.task?.failure?.message),
    };
  }

  /** Undefined until the domain has a certificate. Before that it may lead to a stranger, who must get no credentials. */
  async findUrl(): Promise<string | undefined> {
    const { dashboardDomain } = this.local.config.options;
    if (dashboardDomain === undefined) return undefined;
    const secret = await this.withApi((client) => ignoring(client.get(resources.secrets, certificateKey), 'NotFound'));
    const pem = atob(secret?.data?.['tls.crt'] ?? '');
    return pem && new X509Certificate(pem).checkHost(dashboardDomain) ? `https://${dashboardDomain}` : undefined;
  }

  private async update(): Promise<'done' | undefined> {
    const { dashboardDomain } = this.local.config.options;
    try {
      await this.withApi((client) => (dashboardDomain ? this.serve(client, dashboardDomain) : withdrawDomain(client)));
      return dashboardDomain === undefined ? 'done' : undefined;
    } catch (error) {
      // A UserError means that the API is down, which is a problem of its own.
      if (hasReason(error, 'Forbidden') || (this.wasHost && !(error instanceof UserError))) throw error;
      this.logger.debug({ err: error }, "cannot update the route of the dashboard's domain");
      return undefined;
    }
  }

  private async serve(client: ObjectClient, domain: string): Promise<void> {
    const { self, directory, config } = this.local;
    const isHost = (await this.chooseHost(client))?.name === self.name;
    // Two dashboards with their own databases would each record a part of the changes.
    if (this.wasHost && !isHost && !config.options.dashboard && !(await this.services.endDashboard())) return;
    this.wasHost = isHost;
    if (!isHost) return;
    this.services.request('dashboard');
    if (this.services.report().dashboard?.url !== undefined)
      await publishDomain(client, domain, self.address, await readFile(dashboardKeyFile(directory), 'utf8'));
  }

  /**
   * Prefers the server of the log service, whose database has the history. Another one stands in while that server's Node is unreachable,
   * which all servers see alike, and which a quick restart does not cause.
   */
  private async chooseHost(client: ObjectClient): Promise<ServerAddress | undefined> {
    const byName = this.servers.current().toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const candidates = [(await this.logsHost.find()) ?? [], byName].flat();
    for (const server of candidates) {
      const node = await ignoring(client.get(resources.nodes, { namespace: '', name: server.name }), 'NotFound');
      if (node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status !== 'Unknown')) return server;
    }
    return candidates[0];
  }

  private withApi<T>(work: (client: ObjectClient) => Promise<T>): Promise<T> {
    return asAdministrator({ dataDir: this.local.directory.root }, (client) =>
      unlessAborted(this.lifetime.signal, () => work(client)),
    );
  }
}
