import { resources } from '#api';
import { asAdministrator, operate, operateEach, readKnownServers, storeAddressOf, version } from '#cluster';
import { errorMessage, isConditionTrue, systemClock } from '#machinery';
import { type KeyValueStore, type StoreOperator } from '#store';
import { UserError, withInterruption } from '#terminal';
import {
  askServer,
  type BackupGaps,
  type LocalServer,
  readLocalServer,
  rollingUpgrade,
  type ServerStatus,
  type UpgradedCluster,
  withClusterLock,
} from '../../../server';
import { backUp } from './server-backup';

export interface UpgradeCommandOptions {
  readonly dataDir: string;
  readonly backup: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}

/** `nestor upgrade`. */
export async function upgrade({ dataDir, backup, timeout }: UpgradeCommandOptions): Promise<void> {
  const server = await readLocalServer(dataDir);
  const { servers } = await withInterruption((interrupted) =>
    withClusterLock(server, 'upgrade', async (store, lost) => {
      const cluster = clusterOf(server, store, backup);
      const signal = AbortSignal.any([interrupted, lost]);
      await rollingUpgrade(cluster, { version, timeoutMs: timeout, clock: systemClock, signal, say: console.log });
      return cluster;
    }),
  );
  console.log(`All servers run ${version}.`);
  const { items } = await asAdministrator({ dataDir }, (client) => client.list(resources.nodes));
  const workers = items.map(({ metadata }) => metadata?.name ?? '').filter((name) => !servers.includes(name));
  if (workers.length > 0)
    console.log(`Now restart the node agent on each worker, one at a time: ${workers.join(', ')}. Pods keep running.`);
}

function clusterOf(local: LocalServer, store: KeyValueStore, wantsBackup: boolean): UpgradedCluster {
  const { directory, self } = local;
  const servers = readKnownServers(directory, self);
  const serverNamed = (name: string) => servers.find((server) => server.name === name)!;
  const ask = <T>(name: string, request: string, timeoutMs?: number): Promise<T> =>
    askServer<T>(directory, serverNamed(name).address, request, {}, { timeoutMs });
  const withMember = <T>(name: string, use: (operator: StoreOperator) => Promise<T>): Promise<T> =>
    operateEach(storeAddressOf(directory, [serverNamed(name)]), ([operator]) => use(operator!));
  const dataProblems = async (name: string): Promise<string[]> => {
    const { revision } = await store.range({ key: '/', countOnly: true });
    const node = await asAdministrator({ dataDir: directory.root }, (client) =>
      client.get(resources.nodes, { namespace: '', name }),
    );
    const member = await withMember(name, (operator) => operator.status());
    return [
      ...member.errors.map((error) => `its store member reports: ${error}`),
      ...(member.isLearner || member.revision < revision ? ['its store member has not caught up'] : []),
      ...(isConditionTrue(node.status, 'Ready') ? [] : ['its node is not ready']),
    ];
  };
  return {
    servers: servers.map(({ name }) => name),
    installedVersion: (name) => ask(name, 'upgrade/installed', 60_000),
    // The status has more problems, such as an overdue backup, that a restart does not depend on.
    health: async (name) => {
      const status = await ask<ServerStatus>(name, 'supervisor/status');
      const down = status.processes.flatMap((one) =>
        one.problem === undefined ? [] : `${one.name} is not ready: ${one.problem}`,
      );
      return { ...status, problems: down.length > 0 ? down : await dataProblems(name) };
    },
    storeLeader: () =>
      operate(storeAddressOf(directory, servers), async (operator) => {
        const { leader } = await operator.status();
        return (await operator.memberList()).find(({ id }) => id === leader)?.name;
      }),
    moveStoreLeader: async (from, to) => {
      const { memberId } = await withMember(to, (operator) => operator.status());
      await withMember(from, (operator) => operator.moveLeader(memberId));
    },
    restart: (name) => ask(name, 'upgrade/restart'),
    backUp: async () => {
      if (!wantsBackup) return;
      const failed = (error: unknown): BackupGaps => ({ missingVolumes: [], problems: [errorMessage(error)] });
      const { problems, namespaceProblems = [] } = await backUp(local).catch(failed);
      for (const problem of namespaceProblems) console.error(`Note: ${problem}.`);
      if (problems.length === 0) return;
      throw new UserError(
        `the backup failed, so no server was restarted:\n  ${problems.join('\n  ')}\nCorrect that, or upgrade with --no-backup.`,
      );
    },
  };
}
