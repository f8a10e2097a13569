import { resources } from '#api';
import { asAdministrator, readKnownServers, type ServerAddress, version } from '#cluster';
import { errorMessage, Semaphore } from '#machinery';
import { type Json, type NoBody, type OperationContract, operations } from '#servers-api/operations';
import { type LocalServer } from '../../machine/local-server';
import { askServer } from '../../machine/supervisor-client';
import { agentProblems } from '../worker/node-object';
import { type ServerHealth } from './rolling-restart';
import { relaxLease } from './upgrade.controller';

const PARALLEL_WORKERS = 16;

/** A worker that serves the requests of `nestor upgrade`. */
export class UpgradedWorker {
  constructor(
    private readonly local: LocalServer,
    private readonly node: ServerAddress,
  ) {}

  async health(): Promise<ServerHealth> {
    const status = await this.ask(operations.worker.status);
    const problems = await asAdministrator({ dataDir: this.local.directory.root }, (client) =>
      agentProblems(client, this.node.name, status.startedAt),
    );
    return { ...status, problems };
  }

  async restart(): Promise<void> {
    await relaxLease(this.local, this.node.name);
    await this.ask(operations.upgrade.restart);
  }

  /** Why the worker cannot be upgraded now, and what to do. */
  async obstacle(): Promise<string | undefined> {
    try {
      const [problem] = (await this.health()).problems;
      if (problem !== undefined) return `${problem}; see nestor status`;
      const installed = await this.ask(operations.upgrade.installed, 60_000);
      return installed === version
        ? undefined
        : `it has version ${installed}; install ${version} there, and run nestor upgrade again`;
    } catch (error) {
      return `restart nestor node join there yourself, with --backups; pods keep running (${errorMessage(error)})`;
    }
  }

  private ask<T>(operation: OperationContract<NoBody, Json<T>>, timeoutMs?: number): Promise<T> {
    const { name: worker, address } = this.node;
    return askServer(this.local.directory, address, operation, {}, { worker, timeoutMs });
  }
}

/** A worker that cannot be upgraded does not hold up the other machines. `skipped` has a line for each such worker. */
export async function findWorkers(
  local: LocalServer,
): Promise<{ workers: Map<string, UpgradedWorker>; skipped: string[] }> {
  const servers = readKnownServers(local.directory, local.self);
  const { items } = await asAdministrator({ dataDir: local.directory.root }, (client) => client.list(resources.nodes));
  const workers = new Map<string, UpgradedWorker>();
  for (const { metadata: { name = '' } = {}, status } of items) {
    const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
    if (!servers.some((server) => server.name === name))
      workers.set(name, new UpgradedWorker(local, { name, address }));
  }
  const slots = new Semaphore(PARALLEL_WORKERS);
  const lines = [...workers].map(async ([name, worker]) => {
    const obstacle = await slots.run(() => worker.obstacle());
    if (obstacle === undefined) return [];
    workers.delete(name);
    return `${name}: ${obstacle}`;
  });
  return { workers, skipped: (await Promise.all(lines)).flat() };
}
