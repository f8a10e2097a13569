import { type ProbedReplica } from '#bus/usage';
import { type Problem } from '#diagnosis';
import { type ConnectTls } from '#store';

/** What a gateway knows about the other parts of its cluster, so that it notices when one is missing. On servers, the supervisors find the problems instead. */
export interface ClusterParts {
  /** The members of a store in other processes. Called for each check, since certificates are renewed. */
  readonly storeMembers?: () => {
    readonly endpoints: readonly string[];
    readonly tls?: ConnectTls | undefined;
    /** Set if the members are child processes of `nestor up`. */
    readonly logFile?: string;
  };
  /** The URLs of the NATS servers. */
  readonly brokers?: readonly string[];
  /** The URLs of all gateways. They have certificates of the store's CA. */
  readonly gateways?: readonly string[];
  /** Set if controllers are processes of their own, which each hold a Lease. An optional one may never have started. */
  readonly controllers?: readonly { readonly name: string; readonly isOptional: boolean }[];
  /** Each part is a service of `docker-compose.yml`, with the name of its host or its component. */
  readonly isCompose?: boolean;
  /** The problems of the components in this process. */
  readonly listOwnProblems?: () => readonly Problem[];
  /** Set if all services run in this process. */
  readonly listOwnServices?: () => readonly ProbedReplica[];
}
