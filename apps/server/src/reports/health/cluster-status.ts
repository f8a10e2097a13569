import { asAdministrator, type ServerDirectory, someOf } from '#cluster';
import {
  clusterRef,
  createProblem,
  findCrowdedWorkloads,
  formatProblemLine,
  formatRef,
  type Problem,
  quote,
} from '#diagnosis';
import { gatherPlacement } from '#diagnosis/gather';
import { systemClock } from '#machinery';
import { type VolumeSummary } from '#servers-api';
import { type BackupState, findBackupRisks } from '../../backups/backup-state';
import { findDifferences } from '../../cluster/settings/differences';
import { summarizeVolumes } from '../../volumes/summary';
import { type Findings } from './findings';
import {
  attempt,
  type NodeReport,
  type Observations,
  observeCluster,
  PARALLEL_READS,
  type ServerReport,
} from './observations';
import { findProblems } from './problems';

/** The output of `nestor status --output json` on a server. */
export interface ClusterStatus {
  readonly healthy: boolean;
  /** The problems, as `nestor why` has them. Version 0.3.0 omits this field and `risks`. */
  readonly causes?: readonly Problem[];
  /** The same problems, one line each. */
  readonly problems: readonly string[];
  /** What works now, and leaves the cluster healthy: replicas that share one machine, or backups on a server's own disk. */
  readonly risks?: readonly Problem[];
  /** The risks as lines, and harmless differences between the servers' settings. */
  readonly notes?: readonly string[];
  readonly servers: readonly ServerReport[];
  /** Servers and workers. */
  readonly nodes: readonly NodeReport[];
  /** Absent if there are none. */
  readonly replicatedVolumes?: readonly VolumeSummary[];
}

/** Asks every server and the API. What does not respond is one of the problems. */
export async function clusterStatus(directory: ServerDirectory): Promise<ClusterStatus> {
  const [observations, risks] = await Promise.all([observeCluster(directory), findRisks(directory)]);
  return summarizeCluster(observations, findProblems(observations, directory), risks);
}

/** Finds workloads whose replicas share one machine. It lists all pods, so it is not among the observations that alerts repeat. */
export async function findRisks({ root }: ServerDirectory): Promise<Problem[]> {
  const snapshot = await attempt(() =>
    asAdministrator({ dataDir: root, connections: PARALLEL_READS }, gatherPlacement),
  );
  const subject = clusterRef('workloads');
  const severity = 'warning';
  if ('error' in snapshot)
    return [createProblem('workloads-unchecked', subject, {}, { severity, evidence: quote('error', snapshot.error) })];
  const crowded = findCrowdedWorkloads(snapshot).map(
    ({ ref, node }) => `${formatRef(ref)} in ${ref.namespace} (${node})`,
  );
  if (crowded.length === 0) return [];
  return [createProblem('workloads-share-machines', subject, { workloads: someOf(crowded) }, { severity })];
}

export function summarizeCluster(
  { servers, api, lineage }: Observations,
  { found }: Findings,
  allRisks: readonly Problem[],
): ClusterStatus {
  const { nodes = [], replicatedVolumes = [], pools = [] } = 'error' in api ? {} : api;
  // A Node stays ready for some seconds after its server has fallen silent.
  const isSilent = (node: string): boolean => servers.some((server) => server.name === node && 'error' in server);
  const volumes = summarizeVolumes(replicatedVolumes, {
    isReady: (node) => nodes.some(({ name, ready }) => name === node && ready) && !isSilent(node),
    now: systemClock.now(),
    pools: pools.map(({ metadata }) => metadata?.name ?? ''),
    lineage,
  });
  const causes = found.map(({ problem }) => problem);
  // An API that is down is a problem already.
  const ofWorkloads = 'error' in api ? [] : allRisks;
  const reports = servers.filter((server) => 'sections' in server);
  const [backups = {}] = reports.flatMap(
    ({ sections }) => (sections['backup']?.details as BackupState | undefined) ?? [],
  );
  const risks = [...ofWorkloads, ...findBackupRisks(backups)];
  const differences = findDifferences(reports).notes;
  return {
    healthy: causes.length === 0,
    causes,
    problems: causes.map((problem) => formatProblemLine(problem)),
    risks,
    notes: [...differences, ...risks.map((risk) => formatProblemLine(risk))],
    servers,
    nodes,
    ...(volumes.length > 0 && { replicatedVolumes: volumes }),
  };
}
