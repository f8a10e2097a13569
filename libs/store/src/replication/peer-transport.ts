import { type Message } from '#raft';

export type SnapshotMessage = Extract<Message, { type: 'snapshot' }>;

/**
 * Connects the members of a cluster. The implementation authenticates both ends. Sending never blocks, and messages may
 * be lost.
 */
export interface PeerTransport {
  /** Called once, before any other method except `discover`. Messages from peers are passed to `handler`. */
  start(self: { readonly clusterId: bigint; readonly memberId: bigint }, handler: PeerHandler): Promise<void>;
  /** Sets the current peers, without this member. Addresses may change, and members may be added or removed. */
  setPeers(peers: readonly { readonly id: bigint; readonly urls: readonly string[] }[]): void;
  /**
   * Best effort: bounded, at most once, and in order per peer. A message that exceeds the bound is dropped and reported
   * by `PeerHandler.unreachable`. Late and duplicate messages are harmless, except for a forwarded proposal: it belongs
   * to no term and would be applied again, as in etcd.
   */
  send(messages: readonly Message[]): void;
  /**
   * Streams a snapshot. Resolves when the peer has stored it durably and accepted the message. Rejects otherwise, also
   * if `body` fails or the connection breaks. Always ends `body` by calling its `return`.
   */
  sendSnapshot(message: SnapshotMessage, body: AsyncIterable<Buffer>): Promise<void>;
  /**
   * Sends a request to one member (lease keep-alive, time-to-live, …). The bodies are opaque. Rejects if there is no
   * response in time.
   */
  request(to: bigint, body: Buffer, timeoutMs: number): Promise<Buffer>;
  /** Returns `describeCluster` of the member at this URL. Works before this member has joined. */
  discover(url: string, timeoutMs: number): Promise<Buffer>;
  /** Closes all connections. Requests in progress reject. */
  close(): Promise<void>;
}

/** The member's side, called by the transport for authenticated senders only. */
export interface PeerHandler {
  receive(message: Message): void;
  /**
   * `body` is consumed in order. It must fail when the connection breaks or stalls, because only one snapshot is
   * received at a time. Rejects if the snapshot cannot be stored or is not needed.
   */
  receiveSnapshot(message: SnapshotMessage, body: AsyncIterable<Buffer>): Promise<void>;
  /** Handles `PeerTransport.request`. A rejection means that the request failed, not that it was refused. */
  handle(from: bigint, body: Buffer): Promise<Buffer>;
  /** Handles `PeerTransport.discover`. */
  describeCluster(): Buffer;
  /** Called when a message to this member was certainly lost. */
  unreachable(id: bigint): void;
}
