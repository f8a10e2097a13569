import { base32 } from '#bus';

/** A container whose log is collected. */
export interface LogSource {
  /** The id of the container. */
  readonly id: string;
  readonly namespace: string;
  readonly pod: string;
  readonly podUid: string;
  /** The pod's `creationTimestamp`. Absent if the agent no longer knows the pod, or has an earlier version. */
  readonly podCreatedAt?: string;
  readonly container: string;
  /** The workload that manages the pod, for example the Deployment `web`; the pod itself if there is none. */
  readonly workload: { readonly kind: string; readonly name: string };
  /** Labels of the pod. */
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * A part of a container's log. Positions increase with the log, also when it is rotated. A part ends with a complete line, unless that is longer
 * than a batch.
 */
export interface LogBatch {
  readonly source: LogSource;
  readonly from: number;
  /** The same as `from` in a batch that only asks for the position. */
  readonly to: number;
  /** Entries in CRI's format, compressed with deflate, in Base64. */
  readonly data: string;
}

export interface LogRequest {
  readonly batches: readonly LogBatch[];
}

/**
 * The positions up to which the logs of the request are stored, in its order. They may differ from `to`: a repeated batch is not stored again.
 * Null: the service refuses the batch, since it is invalid or of a pod of another node. The node agent skips it.
 */
export interface LogAnswer {
  readonly positions: readonly (number | null)[];
}

/** The largest sum of the batches of a request, before compression. Compressed data that cannot shrink still fits into a message. */
export const maximumBatchBytes = 2.5 * 2 ** 20;

/** The subject of a node's requests. Without a name: the pattern of all nodes' subjects. */
export function logSubject(node?: string): string {
  return `nestor.logs.${node === undefined ? '*' : base32(`system:node:${node}`)}`;
}

/** The subject of a sender that is not a node, such as the ingress. @param user its identity on the bus */
export function componentLogSubject(user: string): string {
  return `nestor.logs.${base32(user)}`;
}

/** Replicas of the service share the requests. */
export const logQueue = 'logs';

/** The log service publishes to this subject every ten seconds while it accepts batches. */
export const logReadySubject = 'nestor.logs-ready';
