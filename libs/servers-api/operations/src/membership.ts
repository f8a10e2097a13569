import { type ClusterIdentity, type Recovery, type ServerAddress } from '#cluster';
import { type SavedConfig } from '#snapshot';
import { type PoolRecords } from '#volumes/replicated';
import { body, json, noBody, type OperationGroup } from './operation';

// A machine that joins sends `hello`, `check`, `probe` to each server, and `admit`; only `admit` changes the cluster. After a failure it
// sends `withdraw`. It has no certificate yet, so the handlers check its token.

/** The response to `hello`, which needs no token. */
export interface Hello {
  readonly version: string;
  /** Milliseconds since the epoch. */
  readonly time: number;
  readonly caPem: string;
}

/** The body of `check`, `probe`, `admit` and `withdraw`. */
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

/** The request and the response of `membership/lineage`: which recoveries of which cluster a server knows. */
export interface Lineage {
  readonly cluster: string;
  readonly recoveries: readonly Recovery[];
  /** The server has stood down, or its store is damaged. */
  readonly needsRepair?: boolean;
  /** The server's version does not know recoveries, so it cannot stand down. */
  readonly isLegacy?: boolean;
}

/** The response to `membership/log-end`. The status of a store member has only its commit index and its current term. */
export interface LogEnd {
  /** Decimal. */
  readonly clusterId: string;
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly isVoter: boolean;
}

export interface TokenRequest {
  /** The lifetime of the token. */
  readonly ttlMs: number;
}

/** The longest duration that the command line accepts. */
const MAX_TTL_MS = 86_400e9;

const applicant = body<Applicant>((z) => z.object({ token: z.string(), name: z.name, address: z.address }));

const lineage = body<Lineage>((z) => {
  const recovery = z.object({
    id: z.string(),
    time: z.string(),
    survivor: z.object({ name: z.name, address: z.address }),
    // A dropped store member may never have started, and so may have no valid name. That must not keep a server from standing down.
    dropped: z.array(z.object({ name: z.string(), address: z.string() })),
    version: z.optional(z.string()),
    isFromBackup: z.optional(z.boolean()),
  });
  return z.object({
    cluster: z.string(),
    recoveries: z.array(recovery),
    needsRepair: z.optional(z.boolean()),
    isLegacy: z.optional(z.boolean()),
  });
});

export const membership = {
  hello: {
    path: 'membership/hello',
    description: "Reports the server's version, clock and CA to a machine that wants to join.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'anybody',
    request: noBody,
    response: json<Hello>(),
  },
  check: {
    path: 'membership/check',
    description: "Checks that a machine may join, and sends it the cluster's settings.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'anybody',
    request: applicant,
    response: json<Invitation>(),
  },
  probe: {
    path: 'membership/probe',
    description: 'Connects to the ports of a machine that wants to join.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'anybody',
    request: applicant,
    response: json<ProbeResult>(),
  },
  admit: {
    path: 'membership/admit',
    description: "Adds a machine to the store as a learner, and sends it the cluster's keys.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'anybody',
    request: applicant,
    response: json<Admission>(),
  },
  withdraw: {
    path: 'membership/withdraw',
    description: 'Removes the learner of a join that has failed.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'anybody',
    request: applicant,
    response: json<void>(),
  },
  token: {
    path: 'membership/token',
    description: 'Creates a token with which machines join as servers.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<TokenRequest>((z) => z.object({ ttlMs: z.integer(1, MAX_TTL_MS) })),
    response: json<string>(),
  },
  lineage: {
    path: 'membership/lineage',
    description: 'Exchanges the known recoveries. A server that has missed one stands down.',
    since: '0.2.0',
    servedBy: ['server', 'superseded server'],
    callers: 'administrators',
    request: lineage,
    response: json<Lineage>(),
  },
  logEnd: {
    path: 'membership/log-end',
    description: 'Reads the end of the Raft log from the files of the store member.',
    since: '0.3.0',
    servedBy: ['server', 'superseded server'],
    callers: 'administrators',
    request: noBody,
    response: json<LogEnd>(),
  },
  copies: {
    path: 'membership/copies',
    description: 'Reads the records of replicated volumes, in which a recovery finds missed failovers.',
    since: '0.3.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<PoolRecords>(),
  },
  leave: {
    path: 'membership/leave',
    description: 'Takes this server out of the cluster, and stops its processes.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<void>(),
  },
} satisfies OperationGroup;
