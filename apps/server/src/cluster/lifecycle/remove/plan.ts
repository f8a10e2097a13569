import { type ServerIdentity } from '#cluster';
import { formatList, type Plan, type Refusal, refuse } from '#plans';
import { isPromotable, type ReplicatedVolume } from '#volumes/replicated';
import { type DataItem, describeItem } from '../data-item';
import { checkQuorumWithout, type MemberFacts } from '../store-facts';
import { findSoleData, type VolumeFacts } from '../volume-facts';

export interface RemoveFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'address' | 'recoveries'>;
  /** The name or the address of the lost server. */
  readonly target: string;
  readonly members: readonly MemberFacts[];
  /** The volumes of `local-path`, on all nodes. */
  readonly localVolumes: readonly {
    readonly name: string;
    readonly node: string;
    readonly claim?: string;
    readonly isBound?: boolean;
  }[];
  readonly cluster: VolumeFacts;
}

/** Removes the store member, its Node and the Node's pods. It deletes nothing on that machine's disk. */
export interface RemovePlan extends Plan {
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
  const node = member.name;
  const volumes = cluster.volumes.filter(({ spec }) => !spec.isDeleted);
  // A claim that has let go of its volume does not wait for it.
  const local = localVolumes
    .filter((volume) => volume.node === node)
    .map(({ name, claim, isBound = true }): DataItem => ({
      kind: 'local-volume',
      volume: name,
      claim: isBound ? claim : undefined,
    }));
  const { unknownVolumes = [], unknownCopies } =
    cluster.pools.find(({ metadata }) => metadata?.name === node)?.status ?? {};
  const unlisted = unknownVolumes.map((volume): DataItem => {
    return { kind: 'unknown-copy', volume, claim: unknownCopies?.find((copy) => copy.volume === volume)?.claim };
  });
  const canContinue = (volume: ReplicatedVolume): boolean =>
    volume.spec.primary === node &&
    volume.spec.deletedAt === undefined &&
    Object.keys(volume.status.copies).some((other) => isPromotable(volume, other));
  const strands = [...local, ...volumes.flatMap((volume) => listStranded(volume, node, cluster)), ...unlisted];
  return {
    kind: 'remove',
    lines: [
      `This removes ${target} from the store, and deletes its Node and pods. Its disk is not touched.` +
        formatList('What only that disk has', strands.map(describeItem)),
      'If the machine returns, nestor server repair on it brings it back with its volumes.',
    ],
    reliesOn: { member: member.id, strands },
    question: `Remove ${target}?`,
    member,
    remaining: members.length - 1,
    strands,
    toPromote: volumes.filter(canContinue).map(({ spec }) => spec.claim),
    unknown: member.isLearner
      ? []
      : ['what it has stored since its last report, and which local volumes of deleted claims it retains'],
  };
}

function listStranded(volume: ReplicatedVolume, node: string, cluster: VolumeFacts): DataItem[] {
  const { metadata, spec, status } = volume;
  const reported = status.copies[node];
  // A recovery may have discarded the report of a primary or of a former one.
  const hasLive = spec.primary === node || spec.fenced.includes(node) || reported?.primary === node;
  const copy = { generation: spec.generation, primary: node, ...reported, hasLive, current: reported?.snapshot };
  const items = findSoleData(volume, node, copy, cluster);
  if (spec.deletedAt === undefined || items.length === 0) return items;
  return [{ kind: 'deleted-claim', volume: metadata.name, claim: spec.claim }];
}
