import { existsSync } from 'node:fs';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type EndpointSlice, resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, type ServerAddress } from '#cluster';
import { type DeepReadonly, delay, ignoring, objectKey, systemClock, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { ServerList } from '../server-list';

const namespace = 'kube-system';
const leaseKey = { namespace, name: 'log-service-host' };
const endpoints = { namespace, labelSelector: 'endpointslice.kubernetes.io/managed-by=logs.nestor' };
export const logsApiKey = { namespace: '', name: 'v1alpha1.logs.nestor.dev' };
const RETRY_MS = 5_000;

export class LogsElsewhereError extends UserError {
  constructor(
    readonly server: string,
    message?: string,
  ) {
    super(
      message ??
        `${server} has the stored logs, and its log service does not respond. Start that server, and run nestor logs there. ` +
          `If it is lost, run nestor server remove ${server} and try again. kubectl logs works meanwhile`,
    );
  }
}

/**
 * Records which server has the database of the log service, in a Lease that never expires. A second log service with a database of its
 * own would have only some of the lines.
 */
@Injectable()
export class LogServiceHost implements OnApplicationBootstrap {
  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const cleanUp = (): void => {
      this.withApi((client) => this.forgetRemovedServers(client)).catch((error: unknown) => {
        if (!this.lifetime.signal.aborted) throw error;
      });
    };
    this.servers.onChange(cleanUp);
    // After a recovery or a restore, the supervisor starts with a shorter list.
    void this.servers.voting.then(cleanUp);
  }

  /** The server that has the Lease. Rejects while the API is down. */
  async find(): Promise<ServerAddress | undefined> {
    const lease = await asAdministrator({ dataDir: this.local.directory.root }, (client) =>
      ignoring(client.get(resources.leases, leaseKey), 'NotFound'),
    );
    return this.servers.current().find(({ name }) => name === lease?.spec?.holderIdentity);
  }

  /**
   * Takes the Lease for running the log service, and retries while the API is down.
   * @throws LogsElsewhereError if another server has it
   */
  async claim(): Promise<void> {
    const { name } = this.local.self;
    const host = await this.withApi(async (client) => {
      const running = await this.forgetRemovedServers(client);
      // Older servers publish an endpoint, but write no Lease.
      const spec = { holderIdentity: running[0] ?? name };
      await ignoring(client.create(resources.leases, { metadata: leaseKey, spec }), 'AlreadyExists');
      return (await client.get(resources.leases, leaseKey)).spec?.holderIdentity ?? name;
    });
    if (host !== name) throw new LogsElsewhereError(host);
  }

  /** Takes the Lease from another server, because the database has moved here. */
  async takeOver(): Promise<void> {
    const lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: leaseKey,
      spec: { holderIdentity: this.local.self.name },
    };
    await this.withApi((client) =>
      client.patch(resources.leases, leaseKey, 'apply', lease, { fieldManager: 'nestor', force: true }),
    );
  }

  /**
   * Deletes what the log service of a removed or replaced server has left, above all an APIService that would never be available again.
   * @returns the servers that have an endpoint of the log service, this one first
   */
  private async forgetRemovedServers(client: ObjectClient): Promise<string[]> {
    const lease = await ignoring(client.get(resources.leases, leaseKey), 'NotFound');
    const { items: slices } = await client.list(resources.endpointSlices, endpoints);
    const { self, config, directory } = this.local;
    const servers = this.servers.current();
    const runsHere = config.options.logs || existsSync(directory.logsMarker);
    // After a restore, the slice with this server's name is from the machine that it replaces.
    const isOf = (slice: DeepReadonly<EndpointSlice>, { name, address }: ServerAddress): boolean =>
      slice.metadata?.name === `nestor-logs-${name}` &&
      (name !== self.name || (runsHere && slice.endpoints?.[0]?.addresses?.[0] === address));
    const running = servers.filter((server) => slices.some((slice) => isOf(slice, server))).map(({ name }) => name);
    const stale = slices.filter((slice) => !servers.some((server) => isOf(slice, server))).map(objectKey);
    const hasLostRole = !runsHere && stale.some(({ name }) => name === `nestor-logs-${self.name}`);
    const names = servers.map(({ name }) => name).filter((name) => name !== self.name || !hasLostRole);
    // The slices go last, so that an interrupted call is repeated.
    if (stale.length > 0 && running.length === 0)
      await ignoring(client.delete(resources.apiServices, logsApiKey), 'NotFound');
    for (const key of stale) {
      await ignoring(client.delete(resources.leases, key), 'NotFound');
      await ignoring(client.delete(resources.endpointSlices, key), 'NotFound');
    }
    if (lease !== undefined && !names.includes(lease.spec?.holderIdentity ?? '')) {
      const preconditions = { uid: lease.metadata?.uid };
      await ignoring(client.delete(resources.leases, leaseKey, { preconditions }), 'NotFound', 'Conflict');
    }
    return running;
  }

  /** Repeats `work` until it succeeds. Rejects only when the supervisor stops. */
  private async withApi<T>(work: (client: ObjectClient) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await asAdministrator({ dataDir: this.local.directory.root }, work);
      } catch (error) {
        // The first attempts fail while the gateway starts.
        this.logger[attempt === 10 ? 'warn' : 'debug']({ err: error }, 'cannot find the server of the log service');
        await delay(systemClock, RETRY_MS * Math.min(attempt, 6), this.lifetime.signal);
      }
    }
  }
}
