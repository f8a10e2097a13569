import { durationMs, formatTime, parseKey } from '#machinery';
import { type Refusal, refuse } from '#plans';
import {
  hasIntactCopy,
  isPrimaryLost,
  parseSnapshot,
  type ReplicatedVolume,
  type SnapshotCopy,
  snapshotCopies,
  volumeArgument,
} from '#volumes/replicated';
import { type GroupFacts, identifyGroup, type MovePlan } from '../volume-move';
import { listRollbackRisks, refuseBarePod } from './risks';

export interface RollbackFacts extends GroupFacts {
  /** The Compose releases that run in the claim's namespace, as text. */
  readonly runningReleases?: readonly string[];
}

export interface RollbackPlan extends MovePlan {
  readonly kind: 'rollback';
}

/** @param nameOrAge an age such as `1h` stands for the latest hourly or daily snapshot that is at least so old */
export function findSnapshot(
  volume: ReplicatedVolume,
  nameOrAge: string,
  now: number,
): SnapshotCopy | Refusal<'no-snapshot'> {
  const all = snapshotCopies(volume);
  const ageMs = durationMs(nameOrAge);
  const [byAge] = all
    .filter((one) => one.kind === 'history' && timeOf(one) <= now - (ageMs ?? Infinity))
    .sort((a, b) => timeOf(b) - timeOf(a));
  const wanted = ageMs === undefined ? nameOrAge : `that is ${nameOrAge} old`;
  const message = `${volume.spec.claim} has no snapshot ${wanted}; see nestor volume snapshots ${volumeArgument(volume)}`;
  return all.find(({ name }) => name === nameOrAge) ?? byAge ?? refuse('no-snapshot', message);
}

/** Plans the return of a volume to a snapshot, and of the others that its pod uses to the same moment. It deletes no data. */
export function planRollback(
  facts: RollbackFacts,
  nameOrAge: string,
): RollbackPlan | Refusal<'no-snapshot' | 'unreachable' | 'bare-pod' | 'busy'> {
  const { volume, group, pods, isReady, now, runningReleases = [] } = facts;
  const { primary, claim } = volume.spec;
  const wanted = findSnapshot(volume, nameOrAge, now);
  if (wanted.kind === 'refusal') return wanted;
  const partsOn = (node: string): (SnapshotCopy | undefined)[] =>
    group.map((one) => findPart(one, node, volume, wanted));
  const holders = snapshotCopies(volume).flatMap(({ snapshot, node }) => (snapshot === wanted.snapshot ? node : []));
  const count = (node: string): number => partsOn(node).filter((part) => part !== undefined).length;
  const [to] = holders
    .filter(isReady)
    .sort((a, b) => count(b) - count(a) || Number(b === primary) - Number(a === primary));
  if (to === undefined)
    return refuse('unreachable', `${wanted.name} is only on ${holders.join(', ')}, which is not ready`);
  const isForced = group.some((one) => isPrimaryLost(one, isReady));
  const parts = partsOn(to);
  const others = group.filter((_, index) => parts[index] === undefined);
  const missing = others.find((one) => isForced && to !== primary && !hasIntactCopy(one, to));
  if (missing !== undefined)
    return refuse(
      'unreachable',
      `${to} has no copy of ${missing.spec.claim}, which moves with ${claim}; bring ${primary} back`,
    );
  if (group.some(({ spec }) => spec.source !== undefined || (spec.awaitsPrimary && !isForced)))
    return refuse('busy', `${claim} is not ready yet; try again when nestor volume list shows a standby`);
  const bare = pods.find(({ hasController }) => !hasController);
  if (bare !== undefined) return refuseBarePod({ namespace: parseKey(claim).namespace, name: bare.name });

  const snapshots = Object.fromEntries(
    group.flatMap(({ metadata }, index) => (parts[index] ? [[metadata.name, parts[index].snapshot]] : [])),
  );
  const claimsOf = (some: readonly ReplicatedVolume[]): string => some.map(({ spec }) => spec.claim).join(', ');
  const kept = `before-rollback-${volume.spec.generation + 1}`;
  const lines = [
    `This returns ${claimsOf(group.filter((one) => !others.includes(one)))} to the snapshot of ${formatTime(timeOf(wanted))}, on ${to}.`,
    ...(wanted.kind === 'kept'
      ? [`${to} took it when it returned, so it lacks all writes since the volume left that server.`]
      : []),
    isForced
      ? `Later writes are kept in a snapshot, as far as a disk still has them.`
      : `The present state is kept as the snapshot ${kept}. To bring it back: nestor volume rollback ${volumeArgument(volume)} ${kept}`,
    ...(pods.length > 0 ? [`It restarts the pods ${pods.map(({ name }) => name).join(', ')}.`] : []),
  ];
  const move = { to, snapshots, ...(isForced && { isForced }) };
  const reliesOn = { move, group: identifyGroup(group), runningReleases };
  const risks = listRollbackRisks(
    claim,
    others.map(({ spec }) => spec.claim),
    runningReleases,
  );
  return { kind: 'rollback', move, lines, risks, reliesOn, question: 'Roll back?', asksScripts: true };
}

/**
 * The snapshot of a group's member that has the same moment as the wanted snapshot of `volume`. Kept snapshots of one generation belong
 * together even if their times differ, because version 0.2.0 took a last snapshot only of the volumes that had changed.
 */
function findPart(
  member: ReplicatedVolume,
  node: string,
  volume: ReplicatedVolume,
  wanted: SnapshotCopy,
): SnapshotCopy | undefined {
  const generationsAgo = ({ spec }: ReplicatedVolume, { snapshot }: SnapshotCopy): number =>
    spec.generation - parseSnapshot(snapshot).generation;
  const distance = (copy: SnapshotCopy): number => Math.abs(timeOf(copy) - timeOf(wanted));
  const copies = snapshotCopies(member).filter((copy) => copy.node === node);
  const [kept] = copies
    .filter((copy) => copy.kind === 'kept' && generationsAgo(member, copy) === generationsAgo(volume, wanted))
    .sort((a, b) => distance(a) - distance(b));
  const isKeptHere = wanted.kind === 'kept' && wanted.node === node;
  return (isKeptHere ? kept : undefined) ?? copies.find((copy) => distance(copy) === 0);
}

function timeOf({ snapshot }: SnapshotCopy): number {
  return parseSnapshot(snapshot).time;
}
