import { formatProblemLine, formatProblems, type Reader } from '#diagnosis';
import { type ServerStatus } from '#servers-api/operations';
import { alignColumns } from '#terminal';
import { type ClusterStatus } from '../../../server';
import { describeSummaries } from '../volume/list';

function describeNode(node: ClusterStatus['nodes'][number] | undefined): string {
  if (node === undefined) return 'unknown';
  if (node.isUnreachable) return 'unreachable';
  return node.ready ? node.pressure.join(', ') || (node.isCordoned ? 'ready, cordoned' : 'ready') : 'not ready';
}

export function describeCluster(status: ClusterStatus, reader?: Reader): string {
  const { servers, nodes, notes = [], risks = [], replicatedVolumes } = status;
  // A cluster without servers reports only its problems, and so does any cluster to a member.
  if (servers.length === 0) return [status.healthy ? 'The cluster reports no problem.' : [], notes].flat().join('\n');
  const reports = servers.filter((server): server is ServerStatus => !('error' in server));
  const machines = [
    ...servers.map((server) => {
      const { name, address } = server;
      if ('error' in server) return [name, address, 'server', 'unreachable', '-', '-'];
      // All servers report the problems of the cluster's backups and alerts, and keep working.
      const shared = ['backup', 'alerts'].flatMap((section) => server.sections[section]?.problems ?? []);
      const isWorking = server.problems.every((problem) => shared.includes(problem));
      const state = isWorking ? describeNode(nodes.find((node) => node.name === name)) : 'not ready';
      const expires = server.certificate.expires.slice(0, 10);
      return [name, address, 'server', state, server.version, expires];
    }),
    ...nodes
      .filter((node) => !servers.some(({ name }) => name === node.name))
      .map((node) => [
        node.name,
        node.address,
        node.isFormerServer ? 'former server' : 'worker',
        describeNode(node),
        node.version ?? '-',
        '-',
      ]),
  ];
  const names = [...new Set(reports.flatMap(({ processes }) => processes.map(({ name }) => name)))];
  // A process can pass its own check for some time after the store has lost its leader.
  const hasNoStore = status.causes?.some(({ id }) => id === 'store-majority-lost' || id === 'store-no-leader');
  const working = hasNoStore ? 'running' : 'ready';
  const components = names.map((name) => [
    name,
    ...servers.map((server) => {
      if ('error' in server) return 'unknown';
      const found = server.processes.find((one) => one.name === name);
      if (found === undefined) return '-';
      const restarts = found.restarts === 0 ? '' : ` (restarts: ${found.restarts})`;
      return `${found.problem === undefined ? working : 'not ready'}${restarts}`;
    }),
  ]);
  const riskLines = risks.map((risk) => formatProblemLine(risk));
  const lines = [...sectionLines(reports), ...notes.filter((note) => !riskLines.includes(note))];
  return [
    alignColumns([['MACHINE', 'ADDRESS', 'ROLE', 'STATUS', 'VERSION', 'CERTIFICATES EXPIRE'], ...machines]),
    ...(reports.length === 0 ? [] : [alignColumns([['COMPONENT', ...servers.map(({ name }) => name)], ...components])]),
    ...(replicatedVolumes === undefined ? [] : [describeSummaries(replicatedVolumes)]),
    ...(lines.length === 0 ? [] : [lines.join('\n')]),
    ...(risks.length === 0 ? [] : [formatProblems(risks, { label: 'NOTE', reader })]),
  ].join('\n\n');
}

/** Servers repeat what concerns the whole cluster. A line that only some of them report begins with their names. */
function sectionLines(reports: readonly ServerStatus[]): string[] {
  const reporters = new Map<string, string[]>();
  for (const { name, sections } of reports) {
    for (const line of new Set(Object.values(sections).flatMap((section) => section.lines)))
      reporters.set(line, [...(reporters.get(line) ?? []), name]);
  }
  return [...reporters].map(([line, names]) => {
    const who = names.join(', ');
    return names.length === reports.length || line.startsWith(who) ? line : `${who}: ${line}`;
  });
}
