import { someOf } from '#cluster';
import { claimDataRef, claimRef, createProblem, describeGrowth, machineRef, type Problem, quote } from '#diagnosis';
import { parseQuantity, quantityToNumber } from '#machinery';
import { type UnclaimedData } from '#servers-api';
import { areWritersStopped } from '#volumes';
import { type ClaimFact, type ClaimFacts, findUnclaimedData, whyBlocked } from '../../volumes/unclaimed/unclaimed-data';
import { type Finding } from './findings';

/** Data that has lost its claim, and claims that have lost their data or hold too much. */
export function findClaimProblems(facts: ClaimFacts): Finding[] {
  const all = findUnclaimedData(facts);
  const ofData = all.flatMap((data): Finding[] => {
    const problem = isReachable(data, facts) ? describeData(data, all, facts) : undefined;
    return problem === undefined ? [] : [{ key: `volumes/${data.volume}/${data.state}`, problem }];
  });
  return [...ofData, ...facts.claims.flatMap(findDiskProblem)];
}

function isReachable({ nodes }: UnclaimedData, { readyNodes }: ClaimFacts): boolean {
  return nodes.some((node) => readyNodes.includes(node));
}

/** Undefined if the data needs no decision, or if another problem advises about it. */
function describeData(data: UnclaimedData, all: readonly UnclaimedData[], facts: ClaimFacts): Problem | undefined {
  const { volume, claim: name, state, nodes } = data;
  if (state === 'adopting')
    return createProblem('volume-adoption-unfinished', claimDataRef(name!), { adoptedVolume: volume });
  if (all.some((one) => one.state === 'adopting' && one.claim === name)) return undefined;
  const claim = facts.claims.find((one) => one.name === name);
  const blockage = claim && whyBlocked(claim, facts);
  // Of several histories of one claim, only the latest may take its place.
  const histories = all.filter((one) => one.claim === name && (blockage !== undefined || one.state === 'unknown'));
  const latest = name === undefined ? undefined : histories.find((one) => isReachable(one, facts));
  if (state === 'superseded' && claim !== undefined) {
    const down = Object.keys(facts.localRecords).filter((node) => !facts.readyNodes.includes(node));
    const doubt =
      down.length > 0 && (latest ?? data) === data ? `not ready, and may have later data: ${someOf(down)}` : undefined;
    const details = { evidence: quote('error', blockage, doubt) };
    return createProblem('claim-superseded', claimRef(claim.name), { adoptedVolume: (latest ?? data).volume }, details);
  }
  // The latest data of a blocked claim is in the problem above.
  if (state !== 'unknown' || (blockage !== undefined && data === latest)) return undefined;
  const takesPlace = data === latest && (claim === undefined || isOutdated(claim, data));
  // The store has the volume without its claim, so somebody had deleted that claim.
  const wasDeleted = facts.replicatedVolumes.some(({ metadata }) => metadata.name === volume);
  const discardedVolume = wasDeleted ? volume : undefined;
  const aside = {
    volume,
    newClaim: `${(name ?? 'default/recovered').slice(0, 200).replace(/[.-]+$/, '')}-${volume.slice(-6)}`,
  };
  if (name === undefined)
    return createProblem('volume-of-unknown-claim', machineRef(nodes[0]!), { ...aside, discardedVolume });
  const params = { machines: someOf(nodes), discardedVolume, ...(takesPlace ? { adoptedVolume: volume } : aside) };
  return createProblem('volume-without-claim', claimDataRef(name), params);
}

/** Whether the claim has no history of its own that is later than the data. */
function isOutdated({ volume, createdAt = '' }: ClaimFact, data: UnclaimedData): boolean {
  return volume === undefined || Date.parse(createdAt) < data.usedAt;
}

function findDiskProblem({ name, volume, size = '0', diskUsage: { reason, message } = {} }: ClaimFact): Finding[] {
  if (message === undefined) return [];
  const id = reason === 'StoppedOnFullDisk' ? 'claim-fills-disk' : 'claim-beyond-size';
  const details = {
    severity: areWritersStopped(reason) ? 'critical' : 'warning',
    evidence: quote('status', message),
  } as const;
  const growth = describeGrowth(claimRef(name), quantityToNumber(parseQuantity(size)));
  return [{ key: `volumes/${volume}/${reason}`, problem: createProblem(id, claimRef(name), growth, details) }];
}
