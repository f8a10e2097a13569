import { someOf } from '#cluster';
import { claimRef, createProblem, findVolumeProblems, machineRef, type Problem, quote } from '#diagnosis';
import { systemClock } from '#machinery';
import { poolPaths } from '../../machine/pool-paths';
import { findClaimProblems } from './claim-problems';
import { type ClusterFacts } from './cluster-facts';
import { type Finding } from './findings';
import { type ApiObjects } from './observations';
import { isRestoredAlone, listAwaitedMachines, listReceivingMachines } from './restore-problems';

/** The problems of volumes, of pools, and of data without a claim. */
export function findStorageProblems(facts: ClusterFacts, api: ApiObjects): Finding[] {
  const { nodes, replicatedVolumes = [], pools = [], malformed = [], claims } = api;
  const surroundings = {
    isReady: (node: string): boolean => nodes.some(({ name, ready }) => name === node && ready),
    now: systemClock.now(),
    pools: pools.map(({ metadata }) => metadata?.name ?? ''),
    lineage: facts.seen.lineage,
    findBackup: (claim: string) => facts.findLastBackup([claim]),
  };
  const ofMalformed = malformed.map(({ kind, name, reason }): Finding => {
    const subject = { apiVersion: 'volumes.nestor.dev/v1alpha1', kind, name };
    const problem = createProblem('volume-object-malformed', subject, { kind }, { evidence: quote('error', reason) });
    return { key: `volumes/${name}/malformed`, problem };
  });
  // The restored data of these machines is on a server already, and the unfinished restore is the problem.
  const awaited = listAwaitedMachines(facts, api);
  // Whoever has restored onto one machine knows that it has no standbys, and needs no alert for each volume.
  const isKnown = ({ id }: Problem): boolean => id === 'volume-needs-more-servers' && isRestoredAlone(facts);
  const ofVolumes = replicatedVolumes
    .filter(({ spec }) => !awaited.includes(spec.primary))
    .flatMap((volume) =>
      findVolumeProblems(volume, surroundings).map(({ reason, ...problem }) => ({
        key: `volumes/${volume.metadata.name}/${reason}`,
        problem: isKnown(problem) ? { ...problem, isExpected: true as const } : problem,
      })),
    );
  const ofPools = pools
    .filter(({ metadata }) => surroundings.isReady(metadata?.name ?? ''))
    .flatMap((pool) => findPoolProblems(facts, pool));
  return [
    ...findStrandedVolumes(facts, api).filter(({ problem }) => !awaited.includes(problem.object.name)),
    ...findMissingVolumes(facts, api),
    ...ofMalformed,
    ...ofVolumes,
    ...ofPools,
    ...(claims ? findClaimProblems(claims) : []),
  ];
}

/** The local volumes on machines that are no longer in the cluster. */
function findStrandedVolumes(facts: ClusterFacts, { nodes, volumes }: ApiObjects): Finding[] {
  const stranded = volumes.filter(
    ({ node, isBound, isReplicated }) => isBound && !isReplicated && !nodes.some(({ name }) => name === node),
  );
  return [...Map.groupBy(stranded, ({ node }) => node)].map(([machine, some]) => {
    const claims = some.map(({ claim = '' }) => claim);
    const params = {
      machine,
      claims: someOf(claims),
      backup: facts.findLastBackup(claims),
      targetNode: facts.seen.self,
    };
    const problem = createProblem('volumes-stranded', machineRef(machine), params, { affected: claims.map(claimRef) });
    return { key: `nodes/${machine}/volumes`, problem };
  });
}

function findMissingVolumes(facts: ClusterFacts, { missingVolumes = [] }: ApiObjects): Finding[] {
  const receiving = listReceivingMachines(facts);
  const lost = missingVolumes.filter(({ node }) => !receiving.includes(node));
  return lost.map(({ name, node: machine, claim = '' }) => {
    const params = { machine, backup: facts.findLastBackup([claim]) };
    return { key: `volumes/${name}/missing`, problem: createProblem('local-volume-missing', claimRef(claim), params) };
  });
}

function findPoolProblems(
  { directory }: ClusterFacts,
  { metadata, status }: NonNullable<ApiObjects['pools']>[number],
): Finding[] {
  const { error, risk, unknownVolumes, unknownCopies = [] } = status;
  const { data, volumes } = poolPaths(directory);
  const subject = machineRef(metadata?.name ?? '');
  const found: Finding[] = [];
  const add = (kind: string, problem: Problem): void =>
    void found.push({ key: `nodes/${subject.name}/${kind}`, problem });
  if (error !== undefined)
    add('pool', createProblem('pool-failing', subject, { path: data }, { evidence: quote('error', error) }));
  if (risk !== undefined)
    add(
      'pool-file',
      createProblem('pool-file-at-risk', subject, {}, { severity: 'warning', evidence: quote('error', risk) }),
    );
  const undescribed = unknownVolumes.filter((one) => !unknownCopies.some(({ volume }) => volume === one));
  if (undescribed.length > 0) {
    const details = { severity: 'warning', evidence: quote('error', someOf(undescribed)) } as const;
    add('unknown-volumes', createProblem('pool-has-unknown-data', subject, { path: volumes }, details));
  }
  return found;
}
