import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { Inject, Injectable } from '@nestjs/common';
import { resources } from '#api';
import { asAdministrator, type ClusterReport } from '#cluster';
import { createProblem, machineRef, quote } from '#diagnosis';
import { asError, ignoring, systemClock } from '#machinery';
import { type Logger } from '#telemetry';
import { type ClusterConfig, DatabaseOnDemand } from '../../../../composition';
import { LocalServer, LOGGER } from '../local-server';
import { type ModuleStatus } from '../module-status';
import { createDashboardKey } from './dashboard-key';
import { logsApiKey, LogsElsewhereError, LogServiceHost } from './log-service-host';
import { ProcessGroup } from './process-group';

export type ServiceName = 'logs' | 'dashboard';

/** Where the supervisor keeps the database, or why this server must not run it. Undefined makes the services wait. */
type DatabasePlace = { readonly directory: string; readonly logsSpace?: number } | Error | undefined;

/** Whether `cluster.yaml` names a PostgreSQL server for the service. Otherwise the supervisor runs one. */
export function hasExternalDatabase(config: ClusterConfig, name: ServiceName): boolean {
  const { DATABASE_URL: url, DATABASE_URL_FILE: file } = config.environmentOf(name);
  return url !== undefined || file !== undefined;
}

/** Starts the log service, the dashboard and their database when `cluster.yaml` enables them or a command needs them. */
@Injectable()
export class OptionalServices {
  private place: DatabasePlace;
  private database: DatabaseOnDemand | undefined;
  private readonly states = new Map<ServiceName, 'starting' | 'ready' | Error>();

  constructor(
    private readonly local: LocalServer,
    private readonly processes: ProcessGroup,
    private readonly logsHost: LogServiceHost,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    // With a pool, the database may be on a replicated volume, which only the API can tell.
    if (local.config.options.replicatedVolumes === undefined) this.place = { directory: local.directory.postgres };
  }

  /** Starts those of `cluster.yaml`. A log service that has collected lines here continues. */
  resume(): void {
    const { config, directory } = this.local;
    if (config.options.logs || existsSync(directory.logsMarker)) this.request('logs');
    if (config.options.dashboard) this.request('dashboard');
  }

  /** Starts the service in the background, unless it runs. `report` has the result. */
  request(name: ServiceName): void {
    if (typeof this.states.get(name) === 'string') return;
    this.states.set(name, 'starting');
    const { place } = this;
    const isExternal = hasExternalDatabase(this.local.config, name);
    if (place === undefined && !isExternal) return;
    const isCurrent = (): boolean => isExternal || this.place === place;
    this.start(name, isCurrent).then(
      () => isCurrent() && this.states.set(name, 'ready'),
      (error: unknown) => isCurrent() && this.states.set(name, asError(error)),
    );
  }

  /** Returns false, and does nothing, while the dashboard starts. */
  async endDashboard(): Promise<boolean> {
    if (this.states.get('dashboard') === 'starting') return false;
    await this.processes.end('dashboard');
    this.states.delete('dashboard');
    return true;
  }

  /** Stops the database and its services, and starts them again for the new place. Calls must not overlap. */
  async placeDatabase(place: DatabasePlace): Promise<void> {
    if (isDeepStrictEqual(place, this.place)) return;
    const users = (): ServiceName[] =>
      [...this.states.keys()].filter((name) => !hasExternalDatabase(this.local.config, name));
    this.place = undefined;
    for (const name of users()) this.states.set(name, 'starting');
    await Promise.all(users().map((name) => this.processes.end(name)));
    await this.stop();
    this.database = undefined;
    this.place = place;
    for (const name of users()) {
      this.states.delete(name);
      this.request(name);
    }
  }

  /** Whether the log service runs here, with the supervisor's database. */
  storesLogs(): boolean {
    return this.states.get('logs') === 'ready' && !hasExternalDatabase(this.local.config, 'logs');
  }

  report(): Pick<ClusterReport, 'dashboard' | 'logsError'> {
    const [logs, dashboard] = [this.states.get('logs'), this.states.get('dashboard')];
    const listen = this.local.config.environmentOf('dashboard')['LISTEN_ADDRESS'] ?? '127.0.0.1:8443';
    const url = `https://${listen.replace(/^(0\.0\.0\.0|127\.0\.0\.1):/, 'localhost:')}`;
    return {
      ...(logs instanceof Error ? { logsError: logs.message } : {}),
      ...(dashboard === 'starting' ? { dashboard: {} } : {}),
      ...(dashboard === 'ready' ? { dashboard: { url } } : {}),
      ...(dashboard instanceof Error ? { dashboard: { error: dashboard.message } } : {}),
    };
  }

  /** Why services have no process. */
  status(): ModuleStatus {
    const machine = this.local.self.name;
    const problems = [...this.states].flatMap(([name, state]) =>
      state instanceof Error && !(state instanceof LogsElsewhereError) && !this.processes.names().includes(name)
        ? createProblem(
            'service-not-starting',
            machineRef(machine),
            { machine, process: name },
            { evidence: quote('error', state.message) },
          )
        : [],
    );
    return { lines: [], problems };
  }

  async stop(): Promise<void> {
    await this.database?.stop();
  }

  /** @param isCurrent turns false when the database has moved */
  private async start(name: ServiceName, isCurrent: () => boolean): Promise<void> {
    const { config, directory } = this.local;
    if (!hasExternalDatabase(config, name)) {
      const place = this.place!;
      if (place instanceof Error) throw place;
      if (name === 'logs') await this.logsHost.claim();
      if (!isCurrent()) return;
      this.database ??= new DatabaseOnDemand({ directory: place.directory, clock: systemClock, logger: this.logger });
      const { host, port, username, database } = await this.database.address();
      const socket = host.replace('/proc/self/', `/proc/${process.pid}/`);
      const url = `postgres://${username}@${encodeURIComponent(socket)}:${port}/${database}`;
      this.processes.variables.set(name, {
        DATABASE_URL: url,
        ...(place.logsSpace && { LOGS_SPACE: String(place.logsSpace) }),
      });
    }
    if (name === 'dashboard' && !(await this.hasLogService())) this.request('logs');
    if (name === 'dashboard' && config.options.dashboardDomain && !this.processes.names().includes(name))
      await createDashboardKey(directory);
    if (name === 'logs' && !config.options.logs) await writeFile(directory.logsMarker, '');
    if (!isCurrent()) return;
    this.processes.startUnlessRemoved(name);
    await this.processes.waitUntilReady(name);
  }

  /** Another server may run it. A second one with its own database would have only some of the lines. */
  private hasLogService(): Promise<boolean> {
    return asAdministrator({ dataDir: this.local.directory.root }, async (client) => {
      return (await ignoring(client.get(resources.apiServices, logsApiKey), 'NotFound')) !== undefined;
    });
  }
}
