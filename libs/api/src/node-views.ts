import { type DeepReadonly, getOrCreate, jsonEquals } from '#machinery';
import { type Node } from './generated/types';

type NodeObject = DeepReadonly<Node>;

/** The name of the view of `toPeerNode`, in the query parameter `view` of requests on the bus, and in the subject of its stream. */
export const peerView = 'peers';

const peerKeys = /^(network\.nestor\.dev\/.*|volumes\.nestor\.dev\/fenced|topology\.kubernetes\.io\/zone)$/;
const peers = new WeakMap<NodeObject, NodeObject>();

function pickPeerKeys(values: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(values).filter(([key]) => peerKeys.test(key)));
}

/** What agents use of other nodes, for routes, tunnels and Services. */
export function toPeerNode(node: NodeObject): NodeObject {
  return getOrCreate(peers, node, () => {
    const { apiVersion, kind, metadata = {}, spec: { podCIDR, podCIDRs } = {}, status = {} } = node;
    const { name, uid, resourceVersion, creationTimestamp } = metadata;
    const [labels, annotations] = [pickPeerKeys(metadata.labels), pickPeerKeys(metadata.annotations)];
    const ready = (status.conditions ?? []).filter(({ type }) => type === 'Ready');
    return {
      apiVersion,
      kind,
      metadata: { name, uid, resourceVersion, creationTimestamp, labels, annotations },
      spec: { ...(podCIDR && { podCIDR }), ...(podCIDRs && { podCIDRs }) },
      status: {
        addresses: status.addresses ?? [],
        conditions: ready.map((one) => ({ type: one.type, status: one.status })),
      },
    };
  });
}

/** Whether two versions of a Node differ in nothing but the times of their reports. */
export function isSameNodeState(one: NodeObject, other: NodeObject): boolean {
  return jsonEquals(withoutTimes(one), withoutTimes(other));
}

function withoutTimes({ metadata, spec = {}, status }: NodeObject): object {
  const conditions = (status?.conditions ?? []).map((condition) => ({ ...condition, lastHeartbeatTime: '' }));
  return [{ ...metadata, resourceVersion: '', managedFields: [] }, spec, { ...status, conditions }];
}
