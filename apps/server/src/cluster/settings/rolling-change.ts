import { errorMessage, pollUntil, scaleTimeout, UserError } from '#machinery';
import {
  collectProblems,
  type RestartedCluster,
  restartMachine,
  type RestartOptions,
  restartServer,
  waitUntilHealthy,
  withLeaderLast,
} from '../upgrade/rolling-restart';

/** The servers of a cluster, and one change of their settings. */
export interface ConfiguredCluster extends RestartedCluster {
  /** Whether the server has applied a change, and has not committed it. */
  isChanging(server: string): Promise<boolean>;
  /** Rejects if the server could not run with the change. */
  check(server: string): Promise<void>;
  /** `apply` and `undo` edit the file, and resolve with whether the server needs a restart. */
  apply(server: string): Promise<boolean>;
  /** @param keepsRetentions leaves the retentions that the new change sets as they are */
  undo(server: string, keepsRetentions: boolean): Promise<boolean>;
  /** Forgets the earlier values. */
  commit(server: string): Promise<void>;
}

const RESTART_MS = scaleTimeout(20_000);
const POLL_MS = scaleTimeout(500);

/**
 * Changes one server at a time, and undoes the change on all of them if one does not become healthy. It first undoes what a killed
 * command has left.
 * @throws UserError that says which settings the servers have now
 */
export async function rollingChange(cluster: ConfiguredCluster, options: RestartOptions): Promise<void> {
  const { servers } = cluster;
  const refuseIf = (problems: readonly string[]): void => {
    if (problems.length > 0)
      throw new UserError(`cannot change the settings, and nothing was changed:\n  ${problems.join('\n  ')}`);
  };
  refuseIf(await collectProblems(servers, (server) => cluster.check(server).then(() => [])));
  // A retention that went back, if only until this change sets it again, would delete data.
  await undoChange(cluster, options, { keepsRetentions: true });
  refuseIf(await collectProblems(servers, async (server) => (await cluster.health(server)).problems));
  const queue = await withLeaderLast(cluster, servers);
  for (const [index, server] of queue.entries()) {
    try {
      options.signal.throwIfAborted();
      options.say(`Changing cluster.yaml on ${server}`);
      if (await cluster.apply(server)) await restartServer(cluster, server, queue[index - 1], options);
    } catch (cause) {
      const outcome = options.signal.aborted
        ? 'Run the command again, or run nestor server config undo.'
        : await undoChange(cluster, options).then(() => 'The change was undone on all servers.', errorMessage);
      throw new UserError(`the change stopped at ${server}: ${errorMessage(cause)}\n${outcome}`, { cause });
    }
  }
  for (const server of servers) await cluster.commit(server);
}

/** A command that was killed may have left a server in the middle of its restart. The next request reports one that stays down. */
export async function waitForRestart(cluster: ConfiguredCluster, { clock, signal }: RestartOptions): Promise<void> {
  const findSilent = () => collectProblems(cluster.servers, (server) => cluster.isChanging(server).then(() => []));
  await pollUntil(
    clock,
    { timeoutMs: RESTART_MS, intervalMs: POLL_MS, signal },
    async () => (await findSilent()).length === 0,
  );
}

/**
 * Gives the servers the values from before an unfinished change. A server that fails does not stop the others.
 * @throws UserError
 */
export async function undoChange(
  cluster: ConfiguredCluster,
  options: RestartOptions,
  { keepsRetentions = false } = {},
): Promise<void> {
  const needsRestart = new Map<string, boolean>();
  const broken = new Set<string>();
  const healthProblems = (server: string): Promise<string[]> =>
    collectProblems([server], async () => (await cluster.health(server)).problems);
  const problems = await collectProblems(cluster.servers, async (server) => {
    if (!(await cluster.isChanging(server))) return [];
    options.say(`Undoing the unfinished change on ${server}`);
    needsRestart.set(server, await cluster.undo(server, keepsRetentions));
    if ((await healthProblems(server)).length > 0) broken.add(server);
    return [];
  });
  // Broken servers come first, because a healthy one may restart only while all others are healthy.
  // If the API of the first server is down, all look broken until that server has restarted.
  const queue = cluster.servers.filter((server) => needsRestart.has(server));
  for (const server of queue.sort((a, b) => Number(broken.has(b)) - Number(broken.has(a)))) {
    try {
      options.signal.throwIfAborted();
      if (!needsRestart.get(server)) await waitUntilHealthy(() => healthProblems(server), 0, options);
      else if ((await healthProblems(server)).length === 0) await restartServer(cluster, server, undefined, options);
      else await restartMachine(cluster, server, options);
      await cluster.commit(server);
    } catch (error) {
      problems.push(`${server}: ${errorMessage(error)}`);
    }
  }
  if (problems.length === 0) return;
  throw new UserError(
    `the undo is not complete:\n  ${problems.join('\n  ')}\nRun nestor status, correct the cause, and run nestor server config undo.`,
  );
}
