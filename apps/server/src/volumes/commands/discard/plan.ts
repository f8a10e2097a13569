import { someOf } from '#cluster';
import { terminalText } from '#machinery';
import { type Plan, type Refusal, refuse } from '#plans';
import { type UnclaimedData } from '#servers-api';
import { findDependent, newPersistentVolume, newReplicatedVolume, type ReplicatedVolume } from '#volumes/replicated';
import { type ClaimFacts, findUnclaimedData } from '../../unclaimed/unclaimed-data';

export interface DiscardPlan extends Plan {
  readonly kind: 'discard';
  readonly data: UnclaimedData;
  /** To be created for copies that have no object, because a pool deletes a copy only when its object says so. */
  readonly tombstone?: ReplicatedVolume;
  /** The volume's object, if it has one. */
  readonly object?: ReplicatedVolume;
}

/** Deletes the data of one volume that no claim has. */
export function planDiscard(facts: ClaimFacts, volume: string): DiscardPlan | Refusal {
  const user = facts.claims.find((claim) => claim.volume === volume);
  if (user !== undefined)
    return refuse('has-claim', `the claim ${user.name} has the volume ${volume}; delete the claim first`);
  const data = findUnclaimedData(facts).find((one) => one.volume === volume);
  if (data === undefined && facts.persistentVolumes.some(({ name }) => name === volume))
    return refuse(
      'no-data',
      `no machine of the cluster reports data of ${volume}; kubectl delete persistentvolume ${volume} removes its object, and its driver deletes any data if the reclaim policy is Delete`,
    );
  if (data === undefined)
    return refuse(
      'no-data',
      `no machine reports data of a volume ${volume}; nestor volume list prints the data that has no claim`,
    );
  const { kind, nodes, claim = '' } = data;
  if (data.state === 'adopting')
    return refuse(
      'adopting',
      `the volume ${volume} is being given to ${claim}; run nestor volume adopt ${volume} to finish that`,
    );
  if (kind === 'local' && !facts.readyNodes.includes(nodes[0]!))
    return refuse('not-ready', `the data is on ${nodes[0]}, which is not ready`);
  const object = facts.replicatedVolumes.find(({ metadata }) => metadata.name === volume);
  const migration = facts.replicatedVolumes.find(({ spec }) => spec.source?.localVolume === volume && !spec.isDeleted);
  const dependent = object
    ? findDependent(object, facts.replicatedVolumes)
    : migration && `the migration of ${migration.spec.claim}`;
  if (dependent !== undefined) return refuse('needed', `${dependent} still needs the volume ${volume}`);
  const snapshots = kind === 'replicated' ? ', with all its snapshots' : '';
  const lines = [
    `Deletes the volume ${volume} on ${someOf(nodes) || 'no machine'}${snapshots}. Its claim was ${claim || 'not recorded'}.`,
    `To keep the data and give it a claim instead: nestor volume adopt ${volume}`,
  ].map(terminalText);
  const plan = {
    kind: 'discard',
    data,
    object,
    lines,
    deletes: [{ what: `the data of the volume ${volume}` }],
    reliesOn: {
      uid: object?.metadata.uid,
      state: data.state,
      deletedAt: data.deletedAt,
      usedAt: kind === 'local' && data.usedAt,
    },
    question: 'Delete this data for good?',
    asksScripts: true,
  } as const;
  if (kind === 'local' || object !== undefined) return plan;
  const empty = newReplicatedVolume(newPersistentVolume(volume, {}, undefined), { claim, primary: nodes[0]! });
  // The object stays until each of these nodes has withdrawn its entry.
  const copies = Object.fromEntries(nodes.map((node) => [node, { generation: 1, primary: nodes[0]! }]));
  return { ...plan, tombstone: { ...empty, spec: { ...empty.spec, isDeleted: true }, status: { copies } } };
}
