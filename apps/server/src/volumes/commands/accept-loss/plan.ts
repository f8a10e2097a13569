import { type Plan } from '#plans';
import { type ReplicatedVolume, type VolumeSpec } from '#volumes/replicated';

export interface AcceptLossPlan extends Plan {
  readonly kind: 'accept-loss';
  readonly losses: NonNullable<VolumeSpec['losses']>;
}

/** Ends the warning about the writes that failovers have left behind. It deletes no data. */
export function planAcceptLoss({ metadata, spec: { claim, losses = [] } }: ReplicatedVolume): AcceptLossPlan {
  if (losses.length === 0)
    return { kind: 'accept-loss', losses, lines: [`${claim} has no failover that waits for a confirmation.`] };
  return {
    kind: 'accept-loss',
    losses,
    lines: [`This accepts that ${claim} continues without some writes, so nestor status no longer reports them.`],
    loses: losses.map(({ node, after }) => `what ${node} wrote after ${after}, unless it returns with its disk`),
    reliesOn: { uid: metadata.uid, losses },
    question: 'Accept this loss?',
  };
}
