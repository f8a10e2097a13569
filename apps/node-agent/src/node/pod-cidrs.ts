import { type Node } from '#api';
import { type DeepReadonly, getOrCreate } from '#machinery';
import { type AddressBlock, parseBlock } from '#network';

type NodeObject = DeepReadonly<Node>;

/** Thousands of simulated nodes share one informer, and each compares itself with all others. */
const parsed = new WeakMap<NodeObject, readonly AddressBlock[]>();

function podBlocks(node: NodeObject): readonly AddressBlock[] {
  return getOrCreate(parsed, node, () =>
    (node.spec?.podCIDRs ?? [node.spec?.podCIDR ?? '']).flatMap((cidr) => parseBlock(cidr) ?? []),
  );
}

/** Why a node must not use its podCIDRs: an older node has some of these addresses. That happens if a manifest sets them. */
export function findPodCidrConflict(node: NodeObject, nodes: readonly NodeObject[]): string | undefined {
  const { name, creationTimestamp = '' } = node.metadata ?? {};
  const own = podBlocks(node);
  const overlaps = (a: AddressBlock): boolean =>
    own.some((b) => a.family === b.family && a.first <= b.last && b.first <= a.last);
  const owner = nodes.find(
    (other) =>
      podBlocks(other).some(overlaps) &&
      other.metadata?.name !== name &&
      (other.metadata?.creationTimestamp ?? '') <= creationTimestamp,
  );
  return (
    owner &&
    `the podCIDRs overlap with node ${owner.metadata?.name}; to get a free range, delete node ${name} and restart its agent`
  );
}
