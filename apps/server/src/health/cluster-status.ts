import { type ServerDirectory } from '#cluster';
import { systemClock } from '#machinery';
import { type Problem } from '#servers-api';
import { summarizeVolumes, type VolumeSummary } from '#volumes/replicated';
import { findDifferences } from '../settings/differences';
import { type NodeReport, type Observations, observeCluster, type ServerReport } from './observations';
import { findProblems, formatProblem } from './problems';

/** The output of `nestor status --output json` on a server. */
export interface ClusterStatus {
  readonly healthy: boolean;
  readonly problems: readonly string[];
  /** Differences between the servers' settings that are no problem. */
  readonly notes?: readonly string[];
  readonly servers: readonly ServerReport[];
  /** Servers and workers. */
  readonly nodes: readonly NodeReport[];
  /** Absent if there are none. */
  readonly replicatedVolumes?: readonly VolumeSummary[];
}

/** Asks every server and the API. What does not respond is one of the problems. */
export async function clusterStatus(directory: ServerDirectory): Promise<ClusterStatus> {
  const observations = await observeCluster(directory);
  return summarizeCluster(observations, findProblems(observations, directory).problems);
}

export function summarizeCluster({ servers, api }: Observations, problems: readonly Problem[]): ClusterStatus {
  const { nodes = [], replicatedVolumes = [] } = 'error' in api ? {} : api;
  const volumes = summarizeVolumes(
    replicatedVolumes,
    (node) => nodes.some(({ name, ready }) => name === node && ready),
    systemClock.now(),
  );
  return {
    healthy: problems.length === 0,
    problems: problems.map(formatProblem),
    notes: findDifferences(servers.filter((server) => 'sections' in server)).notes,
    servers,
    nodes,
    ...(volumes.length > 0 && { replicatedVolumes: volumes }),
  };
}
