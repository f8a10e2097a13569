import { type ServerIdentity } from '#cluster';
import { type DataItem, type Refusal, refuse } from '../outcome';
import { checkQuorumWithout, type MemberFacts } from '../store-facts';
import { type VolumeFacts } from '../volume-facts';

export interface RemoveFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'address' | 'recoveries'>;
  /** The name or the address of the lost server. */
  readonly target: string;
  readonly members: readonly MemberFacts[];
  /** The bound volumes of `local-path`, on all nodes. */
  readonly localVolumes: readonly { readonly name: string; readonly node: string; readonly claim?: string }[];
  readonly cluster: VolumeFacts;
}

/** Removes the store member, its Node and the Node's pods. It deletes nothing on that machine's disk. */
export interface RemovePlan {
  readonly kind: 'remove';
  readonly member: MemberFacts;
  /** The number of servers that stay. */
  readonly remaining: number;
  /** The data that only the removed server has. */
  readonly strands: readonly DataItem[];
  /** The claims whose primary it was, and which `nestor volume promote` continues from a standby. */
  readonly toPromote: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

export type RemoveRefusal = Refusal<'dropped' | 'no-such-server' | 'this-machine' | 'running' | 'no-quorum'>;

export function planRemove({ self, target, members, localVolumes, cluster }: RemoveFacts): RemovePlan | RemoveRefusal {
  const member = members.find(({ name, address }) => name === target || address === target);
  if (member === undefined && self.recoveries?.some(({ dropped }) => dropped.some(({ name }) => name === target)))
    return refuse(
      'dropped',
      `a recovery has removed the server ${target}; if it is lost for good, run kubectl delete node ${target}`,
    );
  if (member === undefined) {
    const names = members.map(({ name, address }) => name || address);
    return refuse('no-such-server', `there is no server ${target}; there are ${names.join(', ')}`);
  }
  if (member.address === self.address)
    return refuse('this-machine', `${target} is this machine; run nestor server leave instead`);
  if (!member.isLearner && member.isUp)
    return refuse('running', `${target} is running; run nestor server leave there, which also moves its pods`);
  const noQuorum = checkQuorumWithout(member, members);
  if (noQuorum !== undefined) return noQuorum;
  const volumes = cluster.volumes.filter(({ spec }) => !spec.isDeleted);
  const local = localVolumes
    .filter(({ node }) => node === member.name)
    .map(({ name, claim }): DataItem => ({ kind: 'local-volume', volume: name, claim }));
  const kept = volumes.flatMap(({ metadata, spec, status }) =>
    (status.copies[member.name]?.kept ?? []).map((snapshot): DataItem => ({
      kind: 'kept-snapshot',
      volume: metadata.name,
      claim: spec.claim,
      snapshot,
    })),
  );
  return {
    kind: 'remove',
    member,
    remaining: members.length - 1,
    strands: [...local, ...kept],
    toPromote: volumes.filter(({ spec }) => spec.primary === member.name).map(({ spec }) => spec.claim),
    unknown: [],
  };
}
