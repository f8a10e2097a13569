import { hostname } from 'node:os';
import { type ObjectClient } from '#client';
import { nodeNameOf } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import { type ComponentDependencies, type extensionServerSettings, hostAddresses, type Settings } from '#process';
import { type AnnouncedReplica } from '#serving/announcer';

/** The Service in `kube-system` through which gateways reach the replicas. */
export interface ExtensionService extends Pick<AnnouncedReplica, 'managedBy' | 'description'> {
  readonly name: string;
  /** The last replica removes the APIServices when it stops, since clients would complain about an API that does not respond. */
  readonly isOptional?: boolean;
}

/** The HTTPS server for the APIs of an application. */
export interface ServerConfig {
  readonly service: ExtensionService;
  /** Where to listen. Port 0 chooses a free one. */
  readonly host: string;
  readonly port: number;
  /** Address at which gateways reach the server. Read for each announcement, since a laptop may change networks. */
  readonly advertisedAddress: () => string | undefined;
  /** Unique name of this replica, which must stay the same after a restart. */
  readonly replica: string;
  /** For the names of the Service. */
  readonly keyPair: RenewedKeyPair;
  /** CA of the certificate. */
  readonly caPem: string;
  /** Publishes the server in the cluster. */
  readonly client: ObjectClient;
}

/** @returns undefined without a certificate, as for processes on a loopback address that need no keys */
export function serverConfig(
  service: ExtensionService,
  { LISTEN_ADDRESS, ADVERTISE_ADDRESS, REPLICA }: Settings<typeof extensionServerSettings>,
  dependencies: ComponentDependencies,
  /** The user that publishes the server, and the name of its program. */
  { user, agent }: { readonly user: string; readonly agent: string },
): ServerConfig | undefined {
  const { serving } = dependencies;
  if (serving === undefined) return undefined;
  return {
    service,
    ...LISTEN_ADDRESS,
    ...serving,
    advertisedAddress: () => ADVERTISE_ADDRESS ?? hostAddresses()[0],
    replica: REPLICA ?? nodeNameOf(hostname()),
    client: dependencies.replicaClient(user, agent),
  };
}
