import { compareVersions } from '#cluster';
import { type Clock, delay, errorMessage } from '#machinery';
import { UserError } from '#terminal';

export interface ServerHealth {
  /** Of the running supervisor. */
  readonly version: string;
  readonly startedAt: number;
  /** Empty if its processes are ready, its store member has caught up, and its node is ready. */
  readonly problems: readonly string[];
}

/** The servers of a cluster, by name. */
export interface UpgradedCluster {
  readonly servers: readonly string[];
  installedVersion(server: string): Promise<string>;
  /** Rejects if the server does not respond. */
  health(server: string): Promise<ServerHealth>;
  storeLeader(): Promise<string | undefined>;
  moveStoreLeader(from: string, to: string): Promise<void>;
  restart(server: string): Promise<void>;
  backUp(): Promise<void>;
}

export interface UpgradeOptions {
  readonly version: string;
  /** How long a server may take to become healthy. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

const POLL_MS = 500;
/** A server counts as healthy when it has been so for this long, which a process that crashes soon after its start is not. */
const STABLE_MS = 5_000;

/**
 * Restarts the servers that do not run `version` yet, or all if they all do. Only one is down at a time, and the store's leader is last.
 * @throws UserError that says which servers are upgraded, and what to do
 */
export async function rollingUpgrade(cluster: UpgradedCluster, options: UpgradeOptions): Promise<void> {
  const { version, say, signal } = options;
  const { servers } = cluster;
  const running = await checkServers(cluster, version);
  const outdated = servers.filter((server) => running.get(server) !== version);
  if (outdated.length === 0) say(`All servers already run ${version}. Restarting them from the installed files.`);
  if (servers.length < 3)
    say('With fewer than three servers, the API is unavailable during a restart. Pods keep running.');
  await cluster.backUp();
  const leader = await cluster.storeLeader();
  const queue = (outdated.length > 0 ? outdated : servers).toSorted(
    (a, b) => Number(a === leader) - Number(b === leader),
  );
  for (const [index, server] of queue.entries()) {
    try {
      signal.throwIfAborted();
      await restartServer(cluster, server, queue[index - 1], options);
    } catch (cause) {
      const list = (names: readonly string[]): string => names.join(', ') || 'none';
      throw new UserError(
        [
          `the upgrade stopped at ${server}: ${errorMessage(cause)}`,
          `Upgraded: ${list(queue.slice(0, index))}. Not restarted: ${list(queue.slice(index + 1))}.`,
          'Run nestor status, and on the machine that is not healthy journalctl -u nestor-server. Correct the cause, and run nestor upgrade again.',
        ].join('\n'),
        { cause },
      );
    }
  }
}

/** @returns the running version of each server */
async function checkServers(cluster: UpgradedCluster, version: string): Promise<Map<string, string>> {
  const running = new Map<string, string>();
  const check = async (server: string): Promise<readonly string[]> => {
    const health = await cluster.health(server);
    running.set(server, health.version);
    const installed = await cluster.installedVersion(server);
    if (installed !== version) return [`version ${installed} is installed; install ${version} there`];
    if (compareVersions(health.version, version) > 0)
      return [`it runs the newer version ${health.version}; to go back, restore a backup`];
    return health.problems;
  };
  const problems = await problemsOf(cluster.servers, check);
  if (problems.length > 0)
    throw new UserError(`cannot upgrade to ${version}, and nothing was changed:\n  ${problems.join('\n  ')}`);
  return running;
}

/** @param successor gets the store's leadership if the server has it */
async function restartServer(
  cluster: UpgradedCluster,
  server: string,
  successor: string | undefined,
  options: UpgradeOptions,
): Promise<void> {
  const { version, say } = options;
  const others = cluster.servers.filter((name) => name !== server);
  // A second server that is down would end the store's quorum.
  await waitUntilHealthy(() => problemsOf(others, async (name) => (await cluster.health(name)).problems), 0, options);
  const before = await cluster.health(server);
  const target = successor ?? others[0];
  if (target !== undefined && (await cluster.storeLeader()) === server) {
    say(`Moving the store's leadership from ${server} to ${target}`);
    await cluster.moveStoreLeader(server, target);
  }
  say(`Restarting ${server}`);
  await cluster.restart(server);
  const check = async (): Promise<readonly string[]> => {
    const health = await cluster.health(server);
    if (health.startedAt === before.startedAt) return ['it has not restarted'];
    return health.version === version ? health.problems : [`it runs version ${health.version}`];
  };
  await waitUntilHealthy(() => problemsOf([server], check), STABLE_MS, options);
  say(`${server} is healthy, and runs ${version}.`);
}

async function waitUntilHealthy(
  check: () => Promise<readonly string[]>,
  stableMs: number,
  { clock, timeoutMs, signal }: UpgradeOptions,
): Promise<void> {
  const deadline = clock.monotonic() + timeoutMs;
  for (let healthySince: number | undefined; ; await delay(clock, POLL_MS, signal)) {
    const problems = await check();
    const now = clock.monotonic();
    healthySince = problems.length === 0 ? (healthySince ?? now) : undefined;
    if (healthySince !== undefined && now - healthySince >= stableMs) return;
    if (healthySince === undefined && now >= deadline)
      throw new UserError(`not healthy after ${timeoutMs / 1000} s:\n  ${problems.join('\n  ')}`);
  }
}

async function problemsOf(
  servers: readonly string[],
  check: (server: string) => Promise<readonly string[]>,
): Promise<string[]> {
  const found = servers.map(async (server) =>
    (await check(server).catch((error: unknown) => [errorMessage(error)])).map((problem) => `${server}: ${problem}`),
  );
  return (await Promise.all(found)).flat();
}
