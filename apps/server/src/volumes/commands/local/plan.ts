import { controllerOf, objectKey } from '#machinery';
import { type Plan, type Refusal, refuse } from '#plans';
import { isKeptSnapshot, type LocalSnapshot, localSnapshots } from '#volumes';
import { formatSnapshotTime } from '../../objects/local-snapshots';
import { listRollbackRisks, refuseBarePod } from '../rollback/risks';
import { type LocalClaim, type LocalClaimFacts } from './collect';

export interface LocalRollbackPlan extends Plan {
  readonly kind: 'rollback';
  readonly group: readonly LocalClaim[];
  readonly snapshot: string;
  /** The name that the present state gets. */
  readonly kept: string;
}

/** Plans the return of a local volume to a snapshot, and of the volumes whose snapshots were taken with it. It deletes no data. */
export function planLocalRollback(
  facts: LocalClaimFacts & { readonly runningReleases: readonly string[] },
  name: string,
): LocalRollbackPlan | Refusal<'no-snapshot' | 'unreachable' | 'bare-pod' | 'too-many'> {
  const wanted = findLocalSnapshot(facts, name);
  if ('kind' in wanted) return wanted;
  const group = [facts, ...facts.neighbours]
    .filter(({ snapshots }) => snapshots.some((one) => one.name === name && one.time === wanted.time))
    .map(({ claim, volume, snapshots }) => ({ claim, volume, snapshots }));
  const claims = group.map(({ claim }) => claim);
  const users = facts.users.filter((user) => user.claims.some((claim) => claims.includes(claim)));
  const bare = users.find(({ pod }) => controllerOf(pod) === undefined);
  if (bare !== undefined) return refuseBarePod(objectKey(bare.pod));
  const full = group.find(({ snapshots }) => snapshots.filter(isKeptSnapshot).length >= localSnapshots.maxKept);
  if (full !== undefined)
    return refuse(
      'too-many',
      `${full.claim} keeps ${localSnapshots.maxKept} states from earlier rollbacks, which is the limit; delete one first: nestor volume delete-snapshot ${full.claim} ${full.snapshots.find(isKeptSnapshot)?.name}`,
    );
  const numbers = group
    .flatMap(({ snapshots }) => snapshots.filter(isKeptSnapshot))
    .map((one) => Number(one.name.slice(localSnapshots.keptPrefix.length)));
  const kept = `${localSnapshots.keptPrefix}${Math.max(0, ...numbers) + 1}`;
  const pods = users.map(({ pod }) => objectKey(pod).name);
  const staying = [...new Set(users.flatMap((user) => user.claims))].filter((claim) => !claims.includes(claim));
  return {
    kind: 'rollback',
    group,
    snapshot: name,
    kept,
    lines: [
      `This returns ${claims.join(', ')} to the snapshot of ${formatSnapshotTime(wanted)}, on ${facts.node}.`,
      `The present state is kept as the snapshot ${kept}. To bring it back: nestor volume rollback ${facts.claim} ${kept}`,
      ...(pods.length > 0 ? [`It restarts the pods ${pods.join(', ')}.`] : []),
    ],
    risks: listRollbackRisks(facts.claim, staying, facts.runningReleases),
    reliesOn: { volumes: group.map(({ volume }) => volume), time: wanted.time },
    question: 'Roll back?',
    asksScripts: true,
  };
}

export function planDeleteLocalSnapshot(
  facts: LocalClaimFacts,
  name: string,
): Plan | Refusal<'no-snapshot' | 'unreachable'> {
  const wanted = findLocalSnapshot(facts, name);
  if ('kind' in wanted) return wanted;
  const what = isKeptSnapshot(wanted)
    ? `the kept snapshot ${name}, with writes that the volume lacks`
    : `the snapshot ${name}`;
  return {
    kind: 'delete-snapshot',
    lines: [`This deletes the snapshot ${name} of ${facts.claim}. It was taken at ${formatSnapshotTime(wanted)}.`],
    deletes: [{ what }],
    reliesOn: { volume: facts.volume, time: wanted.time },
    question: 'Delete this snapshot for good?',
  };
}

function findLocalSnapshot(
  { claim, snapshots, node, isReady }: LocalClaimFacts,
  name: string,
): LocalSnapshot | Refusal<'no-snapshot' | 'unreachable'> {
  const found = snapshots.find((one) => one.name === name);
  if (found === undefined)
    return refuse('no-snapshot', `${claim} has no snapshot ${name}; see nestor volume snapshots ${claim}`);
  return isReady ? found : refuse('unreachable', `${name} is only on ${node}, which is not ready`);
}
