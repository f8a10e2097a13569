import { type ServerDirectory } from '#cluster';
import { classifyUnavailableApi, componentRef, createProblem, quote } from '#diagnosis';
import { findCondition } from '#machinery';
import { findDomainProblems } from './domain-problems';
import { ClusterFacts } from './cluster-facts';
import { type Finding, type Findings } from './findings';
import { findNodeProblems } from './node-problems';
import { type Observations } from './observations';
import { findPortProblems } from './port-problems';
import { findRestoreProblems } from './restore-problems';
import { findDifferenceProblems, findServerProblems } from './server-problems';
import { findMajorityProblem, findStoreProblems, isStoreFull } from './store-problems';
import { findStorageProblems } from './storage-problems';

/** Decides what is wrong with a cluster of servers. It leaves out what merely follows from a store without a leader. */
export function findProblems(observations: Observations, directory: ServerDirectory): Findings {
  const facts = new ClusterFacts(observations, directory);
  const parts = [
    findMajorityProblem(facts),
    findServerProblems(facts),
    findStoreProblems(facts),
    findObjectProblems(facts),
    findDifferenceProblems(facts),
  ];
  return { found: parts.flatMap(({ found }) => found), unchecked: parts.flatMap(({ unchecked }) => unchecked) };
}

/** A server that is stopped, or no longer in the cluster, runs no gateway. So the gateway's log would not help. */
function hasStoppedOwnGateway(facts: ClusterFacts): boolean {
  return !facts.reports.some(({ name }) => name === facts.seen.self) || facts.isSelfOutside();
}

function findObjectProblems(facts: ClusterFacts): Findings {
  const { api } = facts.seen;
  if ('error' in api) {
    const details = { evidence: quote('error', api.error) };
    const problem = createProblem('api-unavailable', componentRef('gateway'), facts.describeLog('gateway'), details);
    const isGatewayStarting = facts.isStarting(facts.seen.self, 'gateway') && !isStoreFull(facts);
    const hasOtherCause = !facts.hasLeader || hasStoppedOwnGateway(facts) || isGatewayStarting;
    const found: Finding[] = hasOtherCause ? [] : [{ key: 'apis/core', problem }];
    return { found, unchecked: ['nodes/', 'apis/', 'volumes/', 'certificates/', 'ports/'] };
  }
  const ofApis = api.unavailableApis.map((apiService): Finding => {
    const name = apiService.metadata?.name ?? '';
    const subject = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', name };
    const evidence = quote('status', findCondition(apiService.status, 'Available')?.message);
    return {
      key: `apis/${name}`,
      problem: createProblem(classifyUnavailableApi(apiService), subject, {}, { evidence }),
    };
  });
  const { found, unchecked } = findNodeProblems(facts, api);
  return {
    found: [
      ...findRestoreProblems(facts, api),
      ...found,
      ...ofApis,
      ...findStorageProblems(facts, api),
      ...findDomainProblems(facts, api),
      ...findPortProblems(api.unmarkedPorts),
    ],
    unchecked,
  };
}
