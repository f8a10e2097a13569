import { ask, askHolder, checkNotStopped, commandFor, type DataDirectory } from '#cluster';
import { pollUntil, systemClock, UserError } from '#machinery';

/** How long the start of a dashboard may take. The first one creates the database. */
export const START_MS = 120_000;

/** Starts the dashboard of a local cluster, unless it runs. Resolves with its URL, or throws a UserError. */
export async function startLocalDashboard(directory: DataDirectory): Promise<string> {
  let report = await askHolder(directory, 'dashboard');
  if (report === undefined) {
    await checkNotStopped(directory);
    throw new UserError(
      `no cluster is running on ${directory.root}: start one with ${commandFor(directory, 'up --detach')}, or name a --server`,
    );
  }
  const started = await pollUntil(systemClock, { timeoutMs: START_MS, intervalMs: 50 }, async () => {
    const { url, error } = report?.dashboard ?? {};
    if (url !== undefined) return url;
    if (error !== undefined) throw new UserError(`the dashboard does not start: ${error}`);
    // While the cluster itself starts, the command has no effect yet.
    report = await ask(directory.socket, report?.dashboard === undefined ? 'dashboard' : 'report');
    return undefined;
  });
  if (started !== undefined) return started;
  throw new UserError(`the dashboard has not started within ${START_MS / 1000} s; look at ${directory.logFile}`);
}
