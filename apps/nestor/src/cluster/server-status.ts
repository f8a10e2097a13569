import { withQuery } from '#client';
import { type AdministratorOptions, asAdministrator, readCredentials, serverDirectory } from '#cluster';
import { type ClusterProblems, formatProblemLine, formatProblems, problemsPath } from '#diagnosis';
import { countOf, hasReason, scaleTimeout, systemClock, terminalText, UserError } from '#machinery';
import { type ServersClient, ServersRefusalError } from '#servers-api/client';
import { type OutputOptions, printJson, ProgressLine } from '#terminal';
import { clusterStatus, type ClusterStatus } from '../../../server';
import { findReader } from '../options/reader';
import { findRemoteServers } from '../options/remote-servers';
import { describeCluster } from './cluster-status';

const partialNote =
  'Your role sees only outages, and the problems of your own volumes. For your workloads, run nestor why.';
/** The delay before the progress line appears. A healthy cluster responds within this time, so its output has no such line. */
const QUIET_MS = scaleTimeout(5_000);

/** `nestor status` for a cluster of servers, and for any cluster in a kubeconfig. Fails if anything in the cluster is wrong. */
export async function printClusterStatus(options: OutputOptions & AdministratorOptions): Promise<void> {
  const servers = await findRemoteServers(options);
  const status = servers
    ? await showWaiting(askCluster(servers, options))
    : await clusterStatus(serverDirectory(options.dataDir));
  const { causes, risks = [], problems } = status;
  const reader = await findReader(options, [...(causes ?? []), ...risks]);
  if (options.output === 'json') printJson(status);
  else console.log(describeCluster(status, reader));
  if (status.healthy) return;
  // A server of version 0.3.0 sends only lines.
  const list = causes ? `\n${formatProblems(causes, { reader })}` : `  ${problems.map(terminalText).join('\n  ')}`;
  throw new UserError(`the cluster is not healthy: it has ${countOf(problems.length, 'problem')}.\n${list}`);
}

/** Prints a progress line while the status is late. If a server is down, the cluster responds only after its requests to that server have timed out. */
async function showWaiting(status: Promise<ClusterStatus>): Promise<ClusterStatus> {
  const progress = new ProgressLine(systemClock, process.stderr);
  const startedAt = systemClock.monotonic();
  const timer = setInterval(() => {
    const waitedMs = systemClock.monotonic() - startedAt;
    if (waitedMs < QUIET_MS) return;
    progress.show(
      () =>
        `Still waiting for the cluster's status (${Math.round(waitedMs / 1000)} s); if a server is down, try --ssh with another one`,
    );
  }, 1_000);
  try {
    return await status;
  } finally {
    clearInterval(timer);
    progress.end();
  }
}

async function askCluster(servers: ServersClient, options: AdministratorOptions): Promise<ClusterStatus> {
  try {
    return (await servers.list<{ status: ClusterStatus }>('servers')).status;
  } catch (error) {
    if (!(error instanceof ServersRefusalError)) throw error;
    // A gateway lists problems also without servers, for the members of a team, and while its supervisor hangs.
    const { problems: causes, isPartial } = await readProblems(options).catch((failure: unknown) => {
      // Upstream Kubernetes, and older versions.
      throw hasReason(failure, 'NotFound') ? error : failure;
    });
    const isExplained = causes.length > 0 || error.code === 403 || error.code === 404;
    if (!isExplained) throw error;
    const problems = causes.map((problem) => formatProblemLine(problem));
    const notes = isPartial ? [partialNote] : [];
    return { healthy: causes.length === 0, causes, problems, notes, servers: [], nodes: [] };
  }
}

async function readProblems(options: AdministratorOptions): Promise<ClusterProblems> {
  const { namespace = 'default' } = await readCredentials(options);
  const path = withQuery(problemsPath, { namespaces: namespace });
  const response: unknown = await asAdministrator(options, (client) => client.raw({ method: 'GET', path }));
  return response as ClusterProblems;
}
