import { asAdministrator, type ServerDirectory, someOf } from '#cluster';
import { systemClock } from '#machinery';
import { type Problem } from '#servers-api';
import { summarizeVolumes, type VolumeSummary } from '#volumes/replicated';
import { findDifferences } from '../../cluster/settings/differences';
import { attempt, type NodeReport, type Observations, observeCluster, type ServerReport } from './observations';
import { findProblems, formatProblem } from './problems';

/** The output of `nestor status --output json` on a server. */
export interface ClusterStatus {
  readonly healthy: boolean;
  readonly problems: readonly string[];
  /** What leaves the cluster healthy: harmless differences between the servers' settings, and replicas that share one machine. */
  readonly notes?: readonly string[];
  readonly servers: readonly ServerReport[];
  /** Servers and workers. */
  readonly nodes: readonly NodeReport[];
  /** Absent if there are none. */
  readonly replicatedVolumes?: readonly VolumeSummary[];
}

/** Asks every server and the API. What does not respond is one of the problems. */
export async function clusterStatus(directory: ServerDirectory): Promise<ClusterStatus> {
  const [observations, crowding] = await Promise.all([observeCluster(directory), describeCrowding(directory)]);
  return summarizeCluster(observations, findProblems(observations, directory).problems, crowding);
}

/** A note about workloads whose replicas share one machine. It lists all pods, so it is not among the observations that alerts repeat. */
export async function describeCrowding({ root }: ServerDirectory): Promise<string[]> {
  const [rules, { gatherPlacement }] = await Promise.all([import('#diagnosis'), import('#diagnosis/gather')]);
  const snapshot = await attempt(() => asAdministrator({ dataDir: root }, gatherPlacement));
  if ('error' in snapshot) return [`Cannot check whether replicas share one machine: ${snapshot.error}`];
  const crowded = rules.findCrowdedWorkloads(snapshot);
  const names = someOf(crowded.map(({ ref, node }) => `${rules.formatRef(ref)} in ${ref.namespace} (${node})`));
  return crowded.length === 0 ? [] : [`All replicas share one machine: ${names}. Next: run nestor spread -A`];
}

export function summarizeCluster(
  { servers, api }: Observations,
  problems: readonly Problem[],
  notes: readonly string[],
): ClusterStatus {
  const { nodes = [], replicatedVolumes = [] } = 'error' in api ? {} : api;
  const volumes = summarizeVolumes(
    replicatedVolumes,
    (node) => nodes.some(({ name, ready }) => name === node && ready),
    systemClock.now(),
  );
  return {
    healthy: problems.length === 0,
    problems: problems.map(formatProblem),
    notes: [...findDifferences(servers.filter((server) => 'sections' in server)).notes, ...notes],
    servers,
    nodes,
    ...(volumes.length > 0 && { replicatedVolumes: volumes }),
  };
}
