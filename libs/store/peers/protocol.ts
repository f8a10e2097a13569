import { type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';

/**
 * Requests between members, over HTTP/1.1 like etcd's (`rafthttp`). The bodies have a format of our own
 * (`message-codec.ts`), because they are most of what a store sends, and no other program reads them. An incompatible
 * change needs a new version in these paths, so that older members return 404.
 */
export const PATHS = {
  /** GET: upgrades the connection to a stream of messages (RFC 9110, 7.8). */
  messages: '/nestor.store.v1/messages',
  /** POST: a snapshot, with its Raft message in a header. The response comes when the snapshot is stored. */
  snapshot: '/nestor.store.v1/snapshot',
  /** POST: a request that only the leader can serve. */
  ask: '/nestor.store.v1/ask',
  /** GET: the cluster's membership. Also available to a member that has not joined yet. */
  describe: '/nestor.store.v1/describe',
} as const;

/** Protocol of an upgraded connection: frames with one message each. */
export const MESSAGES_PROTOCOL = 'nestor-raft';
export const MESSAGE_HEADER = 'nestor-message';

/**
 * Sender and receiver, sent with each request, so that a member of another cluster or a replaced member is not mistaken
 * for a peer.
 */
export interface Envelope {
  readonly clusterId: bigint;
  readonly from: bigint;
  readonly to: bigint;
}

const KEYS = { clusterId: 'nestor-cluster', from: 'nestor-from', to: 'nestor-to' } as const;

export function writeEnvelope({ clusterId, from, to }: Envelope): OutgoingHttpHeaders {
  return {
    [KEYS.clusterId]: clusterId.toString(16),
    [KEYS.from]: from.toString(16),
    [KEYS.to]: to.toString(16),
  };
}

/** Undefined if a header is missing or invalid. */
export function readEnvelope(headers: IncomingHttpHeaders): Envelope | undefined {
  const id = (key: string): bigint | undefined => {
    const text = headers[key];
    return typeof text === 'string' && /^[0-9a-f]{1,16}$/.test(text) ? BigInt(`0x${text}`) : undefined;
  };
  const [clusterId, from, to] = [id(KEYS.clusterId), id(KEYS.from), id(KEYS.to)];
  return clusterId === undefined || from === undefined || to === undefined ? undefined : { clusterId, from, to };
}
