import { someOf } from '#cluster';
import { type UnclaimedData, type Problem } from '#servers-api';
import { type ClaimFact, type ClaimFacts, findUnclaimedData, whyBlocked } from '../../volumes/unclaimed/unclaimed-data';

/**
 * Data that has lost its claim, and claims that have lost their data or hold too much. Each next step begins with a command that
 * works as printed, and that deletes no data.
 */
export function findClaimProblems(facts: ClaimFacts): Problem[] {
  const all = findUnclaimedData(facts);
  const isReachable = ({ nodes }: UnclaimedData): boolean => nodes.some((node) => facts.readyNodes.includes(node));
  const problems: Problem[] = [];
  for (const data of all.filter(isReachable)) {
    const { volume, claim: name, state, nodes } = data;
    const add = (summary: string, nextStep: string): void =>
      void problems.push({ id: `volumes/${volume}/${state}`, summary, nextStep });
    const claim = facts.claims.find((one) => one.name === name);
    // Of several histories of one claim, only the latest may take its place.
    const isBlocked = claim !== undefined && whyBlocked(claim, facts) !== undefined;
    const histories = all.filter((one) => one.claim === name && (isBlocked || one.state === 'unknown'));
    const latest = name === undefined ? undefined : histories.find(isReachable);
    if (state === 'adopting') {
      add(`giving the volume ${volume} to the claim ${name} has not finished`, `run nestor volume adopt ${volume}`);
    } else if (all.some((one) => one.state === 'adopting' && one.claim === name)) {
      continue;
    } else if (state === 'superseded' && claim !== undefined) {
      add(`no pod starts with the claim ${name}: ${whyBlocked(claim, facts)}`, adviseSuperseded(data, latest, facts));
    } else if (state === 'unknown' && !(isBlocked && data === latest)) {
      // The latest data of a blocked claim is in the advice above.
      const owner = name === undefined ? 'an unknown claim' : `the claim ${name}`;
      // The store has the volume without its claim, so somebody had deleted that claim.
      const wasDeleted = facts.replicatedVolumes.some(({ metadata }) => metadata.name === volume);
      const discard = `; if the claim was deleted on purpose, run nestor volume discard ${volume}`;
      const takesPlace = data === latest && (claim === undefined || isOutdated(claim, data));
      add(
        `the volume ${volume} on ${someOf(nodes)} has data of ${owner}, but no PersistentVolume`,
        (takesPlace ? `run nestor volume adopt ${volume}` : adviseAside(data)) + (wasDeleted ? discard : ''),
      );
    }
  }
  for (const { name, volume, diskUsage: { reason, message: summary } = {} } of facts.claims) {
    const [namespace, claim] = name.split('/');
    const nextStep = `run nestor why pvc/${claim} -n ${namespace}`;
    if (summary !== undefined) problems.push({ id: `volumes/${volume}/${reason}`, summary, nextStep });
  }
  return problems;
}

/** Whether the claim has no history of its own that is later than the data. */
function isOutdated({ volume, createdAt = '' }: ClaimFact, data: UnclaimedData): boolean {
  return volume === undefined || Date.parse(createdAt) < data.usedAt;
}

function adviseSuperseded(data: UnclaimedData, latest: UnclaimedData | undefined, facts: ClaimFacts): string {
  if (latest !== undefined && latest !== data) return `run nestor volume adopt ${latest.volume}, which has later data`;
  const down = Object.keys(facts.localRecords).filter((node) => !facts.readyNodes.includes(node));
  const goOn = `run nestor volume adopt ${data.volume} to go on with the data in that volume`;
  return down.length === 0 ? goOn : `bring ${someOf(down)} back, which may have later data; otherwise ${goOn}`;
}

function adviseAside({ volume, claim }: UnclaimedData): string {
  const alternative = claim === undefined ? '' : `; without --as, it becomes the data of ${claim}`;
  const aside = `${(claim ?? 'default/recovered').slice(0, 200).replace(/[.-]+$/, '')}-${volume.slice(-6)}`;
  return `run nestor volume adopt ${volume} --as ${aside} to keep it under that name${alternative}`;
}
