import { randomUUID } from 'node:crypto';
import { type ObjectClient } from '#client';
import { ignoring, type ObjectKey, objectKey, systemClock } from '#machinery';
import { UserError } from '#terminal';
import { type Move, type ReplicatedVolume, replicatedVolumes } from '#volumes/replicated';
import { listReplicatedVolumes } from '../backup/cluster-volumes';
import { readClaim, readReadiness, waitUntil } from './cluster-volumes';

// Promotions and rollbacks collect the same facts, and both are applied as a request to the volume controller.

export interface GroupFacts {
  readonly volume: ReplicatedVolume;
  /** The volumes on the same primary that pods use together with it, and the volume itself. */
  readonly group: readonly ReplicatedVolume[];
  readonly isReady: (node: string) => boolean;
  readonly now: number;
}

export interface MovePlan {
  readonly move: Omit<Move, 'id'>;
  /** What the person confirms. */
  readonly lines: readonly string[];
}

/** Includes the election of another controller, if a lost machine had the leader. */
const SWITCH_MS = 90_000;

/** @throws UserError unless the claim has a replicated volume */
export async function collectGroup(client: ObjectClient, claim: ObjectKey): Promise<GroupFacts> {
  const [{ volume }, all, isReady] = await Promise.all([
    readClaim(client, claim),
    listReplicatedVolumes(client),
    readReadiness(client),
  ]);
  const group = all.filter(
    ({ metadata, spec }) => volume.spec.group.includes(metadata.name) && spec.primary === volume.spec.primary,
  );
  return { volume, group, isReady, now: systemClock.now() };
}

/** Requests the move of one volume, to which the controller adds its group, and waits for it. @throws UserError */
export async function applyMove(client: ObjectClient, { volume, group }: GroupFacts, plan: MovePlan): Promise<void> {
  const { claim, generation, primary } = volume.spec;
  const move: Move = { ...plan.move, id: randomUUID() };
  const patch = [
    { op: 'test', path: '/spec/generation', value: generation },
    { op: 'add', path: '/spec/move', value: move },
  ];
  if (!(await ignoring(client.patch(replicatedVolumes, objectKey(volume), 'json', patch), 'Invalid')))
    throw new UserError(`${claim} has moved meanwhile; see nestor volume list`);
  await waitUntil(SWITCH_MS, async () => {
    const remaining = (await listReplicatedVolumes(client)).filter(({ metadata, spec }) =>
      group.some((one) => one.metadata.name === metadata.name && one.spec.generation === spec.generation),
    );
    if (remaining.length === 0) return undefined;
    if (remaining.some(({ spec }) => spec.move?.isForced))
      return `${move.to} has not taken over yet; the request stays. See nestor status`;
    throw new UserError(
      `the promotion was called off, because ${primary} is back or ${move.to} has failed; see nestor volume list`,
    );
  });
}
