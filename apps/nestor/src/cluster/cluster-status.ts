import { resources } from '#api';
import {
  asAdministrator,
  readKnownServers,
  readServerIdentity,
  type ServerAddress,
  type ServerDirectory,
} from '#cluster';
import { errorMessage, findCondition, systemClock, unlessAborted } from '#machinery';
import { alignColumns } from '#terminal';
import { askServer, Members, restoredServerAnnotation, type ServerMember, type ServerStatus } from '../../../server';

/** `error` says why a server has not reported. */
type ServerReport = ServerStatus | (ServerAddress & { readonly error: string });

interface NodeReport extends ServerAddress {
  readonly ready: boolean;
  readonly message: string;
}

/** The output of `nestor status --output json` on a server. */
export interface ClusterStatus {
  readonly healthy: boolean;
  readonly problems: readonly string[];
  readonly servers: readonly ServerReport[];
  /** Servers and workers. */
  readonly nodes: readonly NodeReport[];
}

const RESPONSE_MS = 10_000;
const MAX_CLOCK_DIFFERENCE_MS = 5_000;

/** Asks every server and the API. What does not respond is one of the problems. */
export async function clusterStatus(directory: ServerDirectory): Promise<ClusterStatus> {
  const known = readKnownServers(directory, readServerIdentity(directory));
  const problems: string[] = [];
  const orProblem = <T>(subject: string, read: () => Promise<T[]>): Promise<T[]> =>
    unlessAborted(AbortSignal.timeout(RESPONSE_MS), read).catch((error: unknown) => {
      problems.push(`cannot list the ${subject}: ${errorMessage(error)}`);
      return [];
    });
  const [servers, members, nodes] = await Promise.all([
    Promise.all(known.map((server) => reportOf(directory, server))),
    orProblem('members of the store', () => new Members(directory, () => known).list()),
    orProblem('nodes', () => readNodes(directory, known)),
  ]);
  servers.sort((a, b) => a.name.localeCompare(b.name));
  problems.unshift(...problemsOf(servers, members, nodes));
  return { healthy: problems.length === 0, problems, servers, nodes };
}

async function reportOf(directory: ServerDirectory, server: ServerAddress): Promise<ServerReport> {
  const start = systemClock.now();
  try {
    const options = { timeoutMs: RESPONSE_MS };
    const status = await askServer<ServerStatus>(directory, server.address, 'supervisor/status', {}, options);
    const differenceMs = Math.max(start - status.time, status.time - systemClock.now());
    if (differenceMs <= MAX_CLOCK_DIFFERENCE_MS) return status;
    const problem = `its clock differs from this machine's by ${Math.round(differenceMs / 1000)} s`;
    return { ...status, problems: [...status.problems, problem] };
  } catch (error) {
    return { ...server, error: errorMessage(error) };
  }
}

async function readNodes({ root }: ServerDirectory, servers: readonly ServerAddress[]): Promise<NodeReport[]> {
  const { items } = await asAdministrator({ dataDir: root }, (client) => client.list(resources.nodes, {}));
  return items.map(({ metadata, status }) => {
    const ready = findCondition(status, 'Ready');
    const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '';
    const name = metadata?.name ?? '';
    const isAwaited =
      metadata?.annotations?.[restoredServerAnnotation] !== undefined &&
      !servers.some((server) => server.name === name);
    const advice = `it was a server before the restore; join a machine with --node-name ${name}, or delete the node with kubectl`;
    return { name, address, ready: ready?.status === 'True', message: isAwaited ? advice : (ready?.message ?? '') };
  });
}

function problemsOf(
  servers: readonly ServerReport[],
  members: readonly ServerMember[],
  nodes: readonly NodeReport[],
): string[] {
  const versions = new Set(servers.flatMap((server) => ('error' in server ? [] : server.version)));
  return [
    ...servers.flatMap((server) =>
      ('error' in server ? [server.error] : server.problems).map((problem) => `${server.name}: ${problem}`),
    ),
    ...members.filter(({ isLearner }) => isLearner).map(({ address }) => `${address} has not completed its join`),
    ...nodes.filter(({ ready }) => !ready).map(({ name, message }) => `the node ${name} is not ready: ${message}`),
    ...(versions.size > 1
      ? [`the servers run different versions (${[...versions].join(', ')}); run nestor upgrade`]
      : []),
  ];
}

export function describeCluster({ servers, nodes }: ClusterStatus): string {
  const reports = servers.filter((server): server is ServerStatus => !('error' in server));
  const machines = [
    ...servers.map((server) => {
      const { name, address } = server;
      if ('error' in server) return [name, address, 'server', 'unreachable', '-', '-'];
      const isHealthy = server.problems.length === 0 && nodes.some((node) => node.name === name && node.ready);
      const expires = server.certificate.expires.slice(0, 10);
      return [name, address, 'server', isHealthy ? 'ready' : 'not ready', server.version, expires];
    }),
    ...nodes
      .filter((node) => !servers.some(({ name }) => name === node.name))
      .map(({ name, address, ready }) => [name, address, 'worker', ready ? 'ready' : 'not ready', '-', '-']),
  ];
  const names = [...new Set(reports.flatMap(({ processes }) => processes.map(({ name }) => name)))];
  const components = names.map((name) => [
    name,
    ...reports.map(({ processes }) => {
      const found = processes.find((one) => one.name === name);
      if (found === undefined) return '-';
      const restarts = found.restarts === 0 ? '' : ` (restarts: ${found.restarts})`;
      return `${found.problem === undefined ? 'ready' : 'not ready'}${restarts}`;
    }),
  ]);
  const lines = sectionLines(reports);
  return [
    alignColumns([['MACHINE', 'ADDRESS', 'ROLE', 'STATUS', 'VERSION', 'CERTIFICATES EXPIRE'], ...machines]),
    ...(reports.length === 0 ? [] : [alignColumns([['COMPONENT', ...reports.map(({ name }) => name)], ...components])]),
    ...(lines.length === 0 ? [] : [lines.join('\n')]),
  ].join('\n\n');
}

/** Servers repeat what concerns the whole cluster. A line that only some of them report begins with their names. */
function sectionLines(reports: readonly ServerStatus[]): string[] {
  const reporters = new Map<string, string[]>();
  for (const { name, sections } of reports) {
    for (const line of Object.values(sections).flatMap((section) => section.lines))
      reporters.set(line, [...(reporters.get(line) ?? []), name]);
  }
  return [...reporters].map(([line, names]) => {
    const who = names.join(', ');
    return names.length === reports.length || line.startsWith(who) ? line : `${who}: ${line}`;
  });
}
