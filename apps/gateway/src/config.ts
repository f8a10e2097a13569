import { type Server } from 'node:https';
import { type PartsReport, type ReplicaState } from '#bus/usage';
import { type DeclaredRole } from '#api';
import { type Problem } from '#diagnosis';
import { type FeatureGate } from '#kinds';
import { type OidcIssuerOptions } from '#oidc';
import { type KeyPair, type RenewedKeyPair } from '#pki';
import { type LimitedResource } from '#quota';

/** A line of upstream's `--token-auth-file`. */
export interface StaticToken {
  readonly token: string;
  readonly user: string;
  readonly uid: string;
  readonly groups: readonly string[];
}

/** kube-apiserver's `--oidc-*`. */
export interface OidcConfig extends Omit<OidcIssuerOptions, 'clock'> {
  /** The audience of tokens. */
  readonly clientId: string;
  /** Default: `sub`. */
  readonly usernameClaim?: string;
  /** Default: the issuer's URL and `#`, and none for the claim `email`. `-`: none. */
  readonly usernamePrefix?: string;
  readonly groupsClaim?: string;
  readonly groupsPrefix?: string;
  /** Claims that a token must have. */
  readonly requiredClaims?: Readonly<Record<string, string>>;
}

/** Admission plugins that are off by default, as upstream. */
export type OptionalPlugin = 'ExtendedResourceToleration';

/** A level of the Pod Security Standards, as a minor version of Kubernetes defines it. */
export interface PodSecurityStandard {
  readonly level: 'privileged' | 'baseline' | 'restricted';
  /** The minor version; Infinity for `latest`. */
  readonly version: number;
}

/** Requests to which the Pod Security Standards do not apply. */
export interface PodSecurityExemptions {
  readonly usernames: readonly string[];
  readonly namespaces: readonly string[];
  readonly runtimeClasses: readonly string[];
}

export interface PodSecurityConfig {
  /** For namespaces without labels. */
  readonly defaults: Readonly<Record<'enforce' | 'audit' | 'warn', PodSecurityStandard>>;
  readonly exemptions: PodSecurityExemptions;
}

/** What an AdmissionConfiguration file configures. */
export interface AdmissionConfig {
  /** Default: no level for namespaces without labels, and no exemptions. */
  readonly podSecurity?: PodSecurityConfig;
  /** `limitedResources` of the plugin ResourceQuota. */
  readonly limitedResources?: readonly LimitedResource[];
}

export interface AuditLogOptions {
  /** `-`: standard output. */
  readonly path: string;
  /** Rotated files are removed after so many days; 0: never. */
  readonly maxAgeDays: number;
  /** Number of rotated files to keep; 0: all. */
  readonly maxBackups: number;
  /** The file is rotated before it exceeds this size; 0: never. */
  readonly maxBytes: number;
}

export interface AuditWebhookOptions {
  /** Path of a kubeconfig with the webhook's address and the credentials for it. */
  readonly kubeconfig: string;
  /** Events that may wait. Additional ones are dropped. */
  readonly bufferSize: number;
  readonly maxBatchSize: number;
  /** After this time, an incomplete batch is sent. */
  readonly maxBatchWaitMs: number;
  /** Break after the first failure. */
  readonly initialBackoffMs: number;
}

export interface AuditConfig {
  /** The policy file's content. */
  readonly policy: string;
  readonly log?: AuditLogOptions;
  readonly webhook?: AuditWebhookOptions;
}

export interface EncryptionConfig {
  /** Path of the file. */
  readonly path: string;
  readonly reloads: boolean;
}

/** The connections of a process. */
export interface OpenConnections {
  readonly size: number;
  /** Closes so many of them after their next response, so that their clients connect again. */
  shed(count: number): void;
  /** Number of requests that they and former connections have sent. */
  readonly requests: number;
}

/** Lets several gateway processes serve the API on one port. */
export interface SharedServing {
  /** True in a child process. Its parent maintains the default objects and publishes events. */
  readonly isWorker: boolean;
  /** In a worker: resolves when its caches have all changes that the parent had at the time of the call. */
  catchUp?(): Promise<void>;
  /** Begins to pass connections to `server`. Resolves with the port. */
  listen(server: Server, connections: OpenConnections): Promise<number>;
  /** Stops passing connections to the server. */
  close(): void;
  /** The metrics of all processes, in Prometheus' text format. */
  renderMetrics(): Promise<string>;
  /** In a worker: asks for what only its parent can find out. */
  askParent?<Topic extends keyof ParentFindings>(topic: Topic): Promise<ParentFindings[Topic]>;
}

export interface ParentFindings {
  readonly problems: readonly Problem[];
  readonly parts: PartsReport;
  readonly state: ReplicaState;
}

/** Configuration of a gateway. Certificates and keys are PEM texts, not file names. */
export interface GatewayConfig {
  readonly host: string;
  /** 0 chooses a free port. */
  readonly port: number;
  readonly tls: {
    readonly certificatePem: string;
    readonly keyPem: string;
    /** Called when the serving certificate is renewed. @returns a function that removes the listener */
    readonly onRenewed?: RenewedKeyPair['onRenewed'];
    /** CA of accepted client certificates. */
    readonly clientCaPem: string;
  };
  /**
   * Address at which clients reach the API server, shown by discovery and in the endpoints of `default/kubernetes`.
   * Default: host and port.
   */
  readonly advertise?: { readonly address: string; readonly port?: number };
  /** The address that components publish although they listen on 127.0.0.1, which is not valid in an EndpointSlice. */
  readonly loopbackAlias?: string;
  /**
   * Contents of `kube-public/cluster-info`: a URL that all joining nodes can reach (with several gateways the URL of their
   * load balancer), and the CA of its certificate. Default: the advertised address and `tls.clientCaPem`.
   */
  readonly clusterInfo?: { readonly server?: string; readonly caPem?: string };
  /**
   * Address range of Services, for example `10.96.0.0/16`, or one of each IP family. The first one is the default. Its
   * first address belongs to `default/kubernetes`.
   */
  readonly serviceCidrs: readonly string[];
  /** Inclusive; upstream's is 30000 to 32767. */
  readonly nodePortRange: readonly [number, number];
  /** How long Events are kept; 0: until they are deleted. Default: an hour. */
  readonly eventTtlMs?: number;
  /** How long the store keeps old revisions. Default: five minutes. */
  readonly storeHistoryMs?: number;
  readonly serviceAccounts: {
    readonly issuer: string;
    /** Tokens of these issuers are accepted too. */
    readonly otherIssuers?: readonly string[];
    /** `jwks_uri` of the discovery document. Default: at this gateway. */
    readonly jwksUri?: string;
    /** Signs tokens. */
    readonly keyPem: string;
    /** Whether TokenRequest signs with RS256 instead. See `ServiceAccountKeys`. */
    readonly usesRsa?: boolean;
    readonly audiences: readonly string[];
  };
  /** Under `nestor server`: SERVERS_FILE, the URL of this server's supervisor, and this server's name. */
  readonly supervisors?: { readonly file: string; readonly own: string; readonly name?: string };
  /** Under `nestor server`: what Services must leave to the machines. */
  readonly machine?: Readonly<{ reservedPorts: readonly string[]; virtualAddress?: string; balancesOnNodes: boolean }>;
  /** Features that are on although upstream has them off by default. */
  readonly featureGates?: ReadonlySet<FeatureGate>;
  /** Admission plugins that are on although upstream has them off by default. */
  readonly enabledPlugins?: ReadonlySet<OptionalPlugin>;
  readonly admission?: AdmissionConfig;
  readonly tokens?: readonly StaticToken[];
  /** Users of an OpenID Connect issuer. */
  readonly oidc?: OidcConfig;
  /** Path of an AuthenticationConfiguration, with additional issuers. Not together with `oidc`. */
  readonly authenticationConfigPath?: string;
  /** Requests that may run at once, distributed by the PriorityLevelConfigurations. Default: 600. */
  readonly requestSeats?: number;
  /** Number of additional processes that serve the API on the same port; `auto`: starts them when this one is saturated. Default: 0. */
  readonly workers?: number | 'auto';
  /** Set by `createGateway` if there are several processes. */
  readonly shared?: SharedServing;
  /** Absent: no audit log. */
  readonly audit?: AuditConfig;
  /** Absent: objects are stored as they are. */
  readonly encryption?: EncryptionConfig;
  /** Roles of the cluster's components, in addition to upstream's bootstrap policy. */
  readonly roles?: readonly DeclaredRole[];
  /** Groups of components that use the bus, by user name. */
  readonly groupsOf?: (user: string) => readonly string[];
  /** Makes the gateway issue NATS credentials. Absent: the bus has no identities. */
  readonly bus?: {
    /** Broker URLs, sent along with the credentials. */
    readonly servers?: readonly string[];
    /** SERVERS_FILE, and the URL of this gateway. The other servers are then reported too. */
    readonly cluster?: { readonly file: string; readonly gateway: string };
    /** Seed of the NATS account key (`SA…`). Secret. */
    readonly accountSeed: string;
    /** Users that a component may act as, besides itself; undefined for users that are not components. */
    readonly actsAs: (user: string) => readonly string[] | undefined;
  };
  /**
   * On stop, the time between the failure of `/readyz` and the closing of connections, during which load balancers
   * remove the gateway (upstream's `--shutdown-delay-duration`). Default 0.
   */
  readonly shutdownDelayMs?: number;
  /**
   * Client certificate for connections to node agents, and the CA of the agents' certificates. Read for each
   * connection, since certificates are renewed.
   */
  readonly agents?: () => { readonly certificatePem: string; readonly keyPem: string; readonly caPem: string };
  /** Whether a release-controller runs in this cluster. Only then does the gateway serve the Release resource and create its roles. */
  readonly servesReleases?: boolean;
  /** Where uploaded images are kept. It needs `agents`, whose certificate the gateways of the other servers accept. */
  readonly uploads?: {
    readonly directory: string;
    /** For each namespace. */
    readonly limitBytes: number;
    /** An unused version stays this long, because a workload that is pinned to it may be about to be stored or restored. */
    readonly unusedMs: number;
    /** SERVERS_FILE, and the URL of this gateway. */
    readonly cluster: { readonly file: string; readonly gateway: string };
  };
  /**
   * Identifies the gateway to extension API servers, which believe its `X-Remote-*` headers only with it. Absent: they
   * treat all requests as anonymous.
   */
  readonly frontProxy?: {
    /** CA of the client certificate. It must sign no other certificates. */
    readonly caPem: string;
    /** Read for each connection, since certificates are renewed. */
    readonly keyPair: () => KeyPair;
  };
}
