import { randomUUID } from 'node:crypto';
import { type ObjectClient } from '#client';
import { controllerOf, jsonEquals, type ObjectKey, parseKey, systemClock, UserError } from '#machinery';
import { type Plan } from '#plans';
import { isPodTerminal } from '#pods';
import { missingSnapshots, type Move, type ReplicatedVolume } from '#volumes/replicated';
import { listReplicatedVolumes } from '../objects/list-objects';
import {
  findClaim,
  findVolume,
  listClaimUsers,
  patchAsPlanned,
  readClaim,
  readReadiness,
  waitUntil,
} from '../objects/claims';

// Promotions and rollbacks collect the same facts, and both are applied as a request to the volume controller.

export interface GroupFacts {
  readonly volume: ReplicatedVolume;
  /** The volumes on the same primary that pods use together with it, and the volume itself. */
  readonly group: readonly ReplicatedVolume[];
  /** The pods that run with one of them. */
  readonly pods: readonly { readonly name: string; readonly hasController: boolean }[];
  readonly isReady: (node: string) => boolean;
  readonly now: number;
}

export interface MovePlan extends Plan {
  readonly move: Omit<Move, 'id'>;
}

/** Includes the election of another controller, if a lost machine had the leader. */
const SWITCH_MS = 90_000;

/**
 * `key` names a claim, or a volume that has no claim. The claim comes first, because any user can give a claim the name of a volume.
 * @throws UserError
 */
export async function readVolume(client: ObjectClient, key: ObjectKey): Promise<ReplicatedVolume> {
  const released = (await findClaim(client, key)) === undefined ? await findVolume(client, key.name) : undefined;
  return released?.spec.isReleased ? released : (await readClaim(client, key)).volume;
}

/** @param key as for `readVolume` */
export async function collectGroup(client: ObjectClient, key: ObjectKey): Promise<GroupFacts> {
  const [volume, all, isReady] = await Promise.all([
    readVolume(client, key),
    listReplicatedVolumes(client),
    readReadiness(client),
  ]);
  const group = all.filter(
    ({ metadata, spec }) => volume.spec.group.includes(metadata.name) && spec.primary === volume.spec.primary,
  );
  const claims = group.flatMap(({ spec }) => (spec.isReleased ? [] : parseKey(spec.claim)));
  const users = (await Promise.all(claims.map((claim) => listClaimUsers(client, claim)))).flat();
  const running = users.filter((pod) => pod.spec?.nodeName && !isPodTerminal(pod));
  const pods = new Map(running.map((pod) => [pod.metadata?.name ?? '', controllerOf(pod) !== undefined]));
  return {
    volume,
    group,
    pods: [...pods].map(([name, hasController]) => ({ name, hasController })),
    isReady,
    now: systemClock.now(),
  };
}

/** What the plan of a move relies on: the same volumes, in the same generations, without a new request from another person. */
export function identifyGroup(group: readonly ReplicatedVolume[]): unknown[] {
  return group.map(({ metadata, spec: { generation, primary, move } }) => {
    // The controller's own moves give way to a person's request.
    const request = move?.isForced || move?.snapshots ? move.id : undefined;
    return { name: metadata.name, uid: metadata.uid, generation, primary, request };
  });
}

/**
 * Requests the move of one volume, to which the controller adds its group, and waits for it.
 * @throws UserError
 */
export async function applyMove(client: ObjectClient, { volume, group }: GroupFacts, plan: MovePlan): Promise<void> {
  const { primary } = volume.spec;
  const move: Move = { ...plan.move, id: randomUUID() };
  const isAsPlanned = (current: ReplicatedVolume): boolean =>
    jsonEquals(identifyGroup([current]), identifyGroup([volume]));
  await patchAsPlanned(client, volume, isAsPlanned, () => ({ move }));
  await waitUntil(SWITCH_MS, async () => {
    const before = new Map(group.map(({ metadata, spec }) => [metadata.name, spec.generation]));
    const volumes = (await listReplicatedVolumes(client)).filter(({ metadata }) => before.has(metadata.name));
    const remaining = volumes.filter(({ metadata, spec }) => spec.generation === before.get(metadata.name));
    if (remaining.length === 0) {
      if (
        volumes.some(({ spec }) => spec.primary !== move.to || !jsonEquals(spec.lastSwitch?.snapshots, move.snapshots))
      )
        throw new UserError(describeOvertaking(volume, volumes));
      return undefined;
    }
    if (remaining.some(({ spec }) => spec.move?.isForced || spec.move?.snapshots))
      return `${move.to} has not taken over yet; the request stays. See nestor volume list`;
    throw new UserError(
      `the request was called off, because the state of ${[...new Set([primary, move.to])].join(' or ')} has changed; see nestor volume list, and try again`,
    );
  });
}

/** Each switch raises the generation by one. After two, it is unknown whether the first was this command's. */
function describeOvertaking(planned: ReplicatedVolume, current: readonly ReplicatedVolume[]): string {
  const { claim, generation } = planned.spec;
  const now = current.find(({ metadata }) => metadata.name === planned.metadata.name);
  if (now?.spec.generation === generation + 1)
    return `another command or a failover has changed ${claim} first, so this command has changed nothing; see nestor volume list`;
  return `after this request, another command or a failover has changed ${claim} again. The states that it has left are in: nestor volume snapshots ${claim}`;
}

/**
 * A failover before this resolves would undo a rollback.
 * @throws UserError if no standby has the new generation in time
 */
export function waitForStandbys(client: ObjectClient, { group }: GroupFacts): Promise<void> {
  const names = group.map(({ metadata }) => metadata.name);
  return waitUntil(SWITCH_MS, async () => {
    const [volumes, isReady] = await Promise.all([listReplicatedVolumes(client), readReadiness(client)]);
    const overtaken = volumes.find(
      ({ metadata, spec }) => names.includes(metadata.name) && !spec.lastSwitch?.snapshots,
    );
    if (overtaken !== undefined)
      throw new UserError(
        `${overtaken.spec.claim} has moved meanwhile, which may have undone the rollback; see nestor status`,
      );
    const pending = volumes.find((volume) => {
      const { generation, primary, standbys } = volume.spec;
      const { copies } = volume.status;
      const hasIt = (node: string): boolean =>
        copies[node]?.snapshot?.startsWith(`g${generation}-`) === true && missingSnapshots(volume, node).length === 0;
      const isDone = copies[primary]?.generation === generation && copies[primary].isWritable;
      return names.includes(volume.metadata.name) && !(isDone && (standbys.some(hasIt) || !standbys.some(isReady)));
    });
    return (
      pending &&
      `no standby has the rollback of ${pending.spec.claim} yet, so a failover can undo it; see nestor status`
    );
  });
}
