import { resources } from '#api';
import { asAdministrator, operate, operateEach, readKnownServers, storeAddressOf } from '#cluster';
import { errorMessage, isConditionTrue } from '#machinery';
import { type Json, type OperationContract, operations } from '#servers-api/operations';
import { type StoreOperator } from '#store';
import { type LocalServer } from '../../machine/local-server';
import { askServer } from '../../machine/supervisor-client';
import { announceRestart } from './restart-notice';
import { type RestartedCluster } from './rolling-restart';

interface Servers extends RestartedCluster {
  readonly ask: <Request, Response>(
    server: string,
    operation: OperationContract<Request, Json<Response>>,
    request: NoInfer<Request>,
    timeoutMs?: number,
  ) => Promise<Response>;
  /** As `health`, but it only requires that the server's store member has a leader. */
  readonly checkMember: RestartedCluster['health'];
}

/** How `nestor upgrade` and `nestor server config` check and restart the servers. */
export function restartedServers(local: LocalServer): Servers {
  const { directory, self } = local;
  const servers = readKnownServers(directory, self);
  const serverNamed = (name: string) => servers.find((server) => server.name === name)!;
  const ask: Servers['ask'] = (name, operation, request, timeoutMs) =>
    askServer(directory, serverNamed(name).address, operation, request, { timeoutMs });
  const withMember = <T>(name: string, use: (operator: StoreOperator) => Promise<T>): Promise<T> =>
    operateEach(storeAddressOf(directory, [serverNamed(name)]), ([operator]) => use(operator!));
  const dataProblems = async (name: string): Promise<string[]> => {
    // A list is a linearizable read, and its resource version is the store's revision.
    const { items, metadata } = await asAdministrator({ dataDir: directory.root }, (client) =>
      client.list(resources.nodes, { fieldSelector: `metadata.name=${name}` }),
    );
    const revision = Number(metadata.resourceVersion);
    const member = await withMember(name, (operator) => operator.status());
    return [
      ...member.errors.map((error) => `its store member reports: ${error}`),
      ...(member.isLearner || member.revision < revision ? ['its store member has not caught up'] : []),
      ...(isConditionTrue(items[0]?.status, 'Ready') ? [] : ['its node is not ready']),
    ];
  };
  return {
    servers: servers.map(({ name }) => name),
    ask,
    checkMember: async (name) => {
      const status = await ask(name, operations.supervisor.status, {});
      const { leader } = await withMember(name, (operator) => operator.status());
      return { ...status, problems: leader === 0n ? ['its store member has no leader'] : [] };
    },
    // The status has more problems, such as an overdue backup, that a restart does not depend on.
    health: async (name) => {
      const status = await ask(name, operations.supervisor.status, {});
      const down = status.processes.flatMap((one) =>
        one.problem === undefined ? [] : `${one.name} is not ready: ${one.problem}`,
      );
      return {
        ...status,
        problems: down.length > 0 ? down : await dataProblems(name).catch((error: unknown) => [errorMessage(error)]),
      };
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
    restart: async (name) => {
      await announceRestart(local, name);
      await ask(name, operations.upgrade.restart, {});
    },
  };
}
