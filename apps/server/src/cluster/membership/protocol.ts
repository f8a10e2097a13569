import { type ClusterIdentity, type Recovery, type ServerAddress } from '#cluster';
import { type SavedConfig } from '#snapshot';

// The messages of a join. The machine sends `hello`, `check`, `probe` to each server, and `admit`; only `admit` changes the cluster.
// After a failure it sends `withdraw`.

/** The response to `hello`, which needs no token. */
export interface Hello {
  readonly version: string;
  /** Milliseconds since the epoch. */
  readonly time: number;
  readonly caPem: string;
}

/** The body of all other requests. */
export interface Applicant extends ServerAddress {
  /** The credential of the join token. */
  readonly token: string;
}

/** The response to `check`. */
export interface Invitation {
  readonly cluster: ClusterIdentity;
  readonly config: SavedConfig;
  readonly recoveries?: readonly Recovery[];
  readonly servers: readonly ServerAddress[];
}

/** The response to `probe`, for which the server has connected to the applicant's ports and sent it a datagram. */
export interface ProbeResult {
  /** The reasons, by port of the applicant. */
  readonly unreachable: Readonly<Record<number, string>>;
  /** The ports on which the server listens. */
  readonly open: readonly number[];
}

/** The response to `admit`. Null while another server is joining. */
export type Admission = {
  /** The files of `authority` in base64, by relative path. */
  readonly keys: Readonly<Record<string, string>>;
  readonly servers: readonly ServerAddress[];
} | null;

/** A restore sets it on the Nodes of the backup's other servers. A machine may join under the name of such a Node. */
export const restoredServerAnnotation = 'nestor.dev/restored-server';

/** The time limit of `membership/leave`. The processes of a server may each take their time to stop. */
export const LEAVE_MS = 180_000;
