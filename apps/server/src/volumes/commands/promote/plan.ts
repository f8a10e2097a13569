import { formatTime } from '#machinery';
import { nameRisk, type Refusal, refuse } from '#plans';
import { describeAge, freshestCopy, isPrimaryLost, replicated, volumeArgument } from '#volumes/replicated';
import { type GroupFacts, identifyGroup, type MovePlan } from '../volume-move';

export interface PromotePlan extends MovePlan {
  readonly kind: 'promote';
  /** The copy has every write before this time. */
  readonly asOf: number;
}

/** Plans the failover of a volume and of the others that its pod uses. `to` is the value of `--to`. */
export function planPromote(facts: GroupFacts, to?: string): PromotePlan | Refusal<'primary-works' | 'no-copy'> {
  const { volume, group, isReady, now } = facts;
  const { claim, primary } = volume.spec;
  if (!group.some((one) => isPrimaryLost(one, isReady)))
    return refuse(
      'primary-works',
      `${claim} is on ${primary}, which works; kubectl drain moves it without loss. If ${primary} has only just failed, try again in 15 s`,
    );
  const claims = group.map(({ spec }) => spec.claim).join(', ');
  const copy = freshestCopy(group, (node) => isReady(node) && node === (to ?? node), now);
  if (copy === undefined)
    return refuse(
      'no-copy',
      `${to ? `${to} is not a` : 'there is no'} ready server with a copy of ${claims}; see nestor volume list`,
    );
  // A copy is reported as current for two intervals after the primary's last confirmation.
  const asOf = now - (copy.ageMs || 3 * replicated.intervalMs);
  const lines = [`This continues ${claims} from the copy on ${copy.node}, and deletes its pods on ${primary}.`];
  const damage = {
    name: nameRisk('damaged-copy', claim),
    harm: `Some files of the copy on ${copy.node} cannot be read`,
    safeWay: `Bring ${primary} back, or restore the claim from a backup`,
  };
  // A copy only gets newer within a generation, so a later run loses no more than these notes say.
  const notes = [
    `The copy of ${claims} on ${copy.node} is ${describeAge(copy.ageMs)}.`,
    `Writes after ${formatTime(asOf)} may be missing. If the disk of ${primary} still has them, they are kept in a snapshot.`,
    `When ${primary} is back, nestor volume snapshots ${volumeArgument(volume)} lists that snapshot.`,
  ];
  const move = { to: copy.node, isForced: true, asOf: formatTime(asOf) };
  const consent = { reliesOn: identifyGroup(group), question: 'Promote this copy?', asksScripts: true };
  return { kind: 'promote', ...consent, move, notes, asOf, lines, risks: copy.isDamaged ? [damage] : [] };
}
