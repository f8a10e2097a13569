import { clusterRef, createProblem } from '#diagnosis';
import { type ServerStatus } from '#servers-api/operations';
import { type RestoreDetails } from '../../backups/backup.service';
import { type ClusterFacts } from './cluster-facts';
import { type Finding } from './findings';
import { type ApiObjects } from './observations';

/** The machines of a restored backup that have neither joined nor been taken over. */
export function listAwaitedMachines(facts: ClusterFacts, { nodes }: ApiObjects): string[] {
  const withNode = nodes.filter(({ isAwaited, isAwaitedWorker }) => isAwaited || isAwaitedWorker);
  const withoutNode = listReceivingMachines(facts).filter((machine) => !nodes.some(({ name }) => name === machine));
  return [...new Set([...withNode.map(({ name }) => name), ...withoutNode])].sort();
}

/** A cluster restore first unpacks all volumes on one server, which then sends them to their nodes. Returns the nodes that still wait for their volumes. */
export function listReceivingMachines({ reports }: ClusterFacts): string[] {
  return reports.flatMap((report) => readRestore(report).holdsFor ?? []);
}

export function findRestoreProblems(facts: ClusterFacts, api: ApiObjects): Finding[] {
  const machines = listAwaitedMachines(facts, api);
  if (machines.length === 0) return [];
  const holder = facts.reports.find((report) => readRestore(report).holdsFor?.length)?.name ?? facts.seen.restorer;
  const params = { machines: machines.join(', '), holder: holder ?? facts.seen.self };
  const id = isTakingOver(facts) ? 'take-over-interrupted' : 'restore-unfinished';
  return [{ key: 'nodes/restore', problem: createProblem(id, clusterRef('backups'), params) }];
}

export function isTakingOver({ reports }: ClusterFacts): boolean {
  return reports.some((report) => readRestore(report).isTakingOver);
}

/** Whether the cluster was restored, and has only one server. */
export function isRestoredAlone({ reports, seen }: ClusterFacts): boolean {
  return seen.servers.length === 1 && reports.some((report) => readRestore(report).isRestored);
}

function readRestore({ sections }: ServerStatus): RestoreDetails {
  return (sections['backup']?.details as RestoreDetails | undefined) ?? {};
}
