import { someOf } from '#cluster';
import { type UnclaimedData } from '#servers-api';
import { findDependent, newPersistentVolume, newReplicatedVolume, type ReplicatedVolume } from '#volumes/replicated';
import { type ClaimFacts, findUnclaimedData } from '../../unclaimed/unclaimed-data';

export interface DiscardPlan {
  readonly data: UnclaimedData;
  /** To be created for copies that have no object, because a pool deletes a copy only when its object says so. */
  readonly tombstone?: ReplicatedVolume;
  readonly lines: readonly string[];
}

/** Deletes the data of one volume that no claim has. */
export function planDiscard(facts: ClaimFacts, volume: string): DiscardPlan | { readonly refusal: string } {
  const user = facts.claims.find((claim) => claim.volume === volume);
  if (user !== undefined) return { refusal: `the claim ${user.name} has the volume ${volume}; delete the claim first` };
  const data = findUnclaimedData(facts).find((one) => one.volume === volume);
  if (data === undefined && facts.persistentVolumes.some(({ name }) => name === volume))
    return {
      refusal: `no machine of the cluster reports data of ${volume}; kubectl delete persistentvolume ${volume} removes its object, and its driver deletes any data if the reclaim policy is Delete`,
    };
  if (data === undefined)
    return {
      refusal: `no machine reports data of a volume ${volume}; nestor volume list prints the data that has no claim`,
    };
  const { kind, nodes, claim = '' } = data;
  if (data.state === 'adopting')
    return {
      refusal: `the volume ${volume} is being given to ${claim}; run nestor volume adopt ${volume} to finish that`,
    };
  if (kind === 'local' && !facts.readyNodes.includes(nodes[0]!))
    return { refusal: `the data is on ${nodes[0]}, which is not ready` };
  const object = facts.replicatedVolumes.find(({ metadata }) => metadata.name === volume);
  const migration = facts.replicatedVolumes.find(({ spec }) => spec.source?.localVolume === volume && !spec.isDeleted);
  const dependent = object
    ? findDependent(object, facts.replicatedVolumes)
    : migration && `the migration of ${migration.spec.claim}`;
  if (dependent !== undefined) return { refusal: `${dependent} still needs the volume ${volume}` };
  const snapshots = kind === 'replicated' ? ', with all its snapshots' : '';
  const lines = [
    `Deletes the volume ${volume} on ${someOf(nodes) || 'no machine'}${snapshots}. Its claim was ${claim || 'not recorded'}.`,
  ];
  if (kind === 'local' || object !== undefined) return { data, lines };
  const empty = newReplicatedVolume(newPersistentVolume(volume, {}, undefined), { claim, primary: nodes[0]! });
  // The object stays until each of these nodes has withdrawn its entry.
  const copies = Object.fromEntries(nodes.map((node) => [node, { generation: 1, primary: nodes[0]! }]));
  return { data, lines, tombstone: { ...empty, spec: { ...empty.spec, isDeleted: true }, status: { copies } } };
}
