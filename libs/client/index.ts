/** A typed API client over the bus or HTTPS. */
export {
  type DeleteOptions,
  type ListOptions,
  type ObjectClient,
  type ObjectList,
  type RawCall,
  type WatchSelection,
} from './src/object-client';
export { type RenewedBusIdentity, obtainBusIdentity } from './src/bus-credentials';
export { type KnownServers } from './src/known-servers';
export { type BusCall, createBusClient, type ReleaseReference } from './src/bus-client';
export { collectionPath, withQuery } from './src/paths';
export { type Fence, fenceHeader, formatFence, parseFence } from './src/fence';
export { connect, type ConnectOptions, findCluster, inClusterAccess, usesServiceAccount } from './src/connect';
export { type Connection, readWatchEvents, type WatchEvent } from './src/connection';
export { createHttpClient, HttpConnection } from './src/http-client';
export { type Reply, TransportError } from './src/transport';
export { type ClosableObjectClient, createTransportClient } from './src/transport-client';
export { identityHeaders, openPool, type ServerAccess, streamOptionsOf, tlsOptionsOf } from './src/server-access';
export { openTunnel } from './src/proxy-tunnel';
export {
  type ClusterAccess,
  type ContextSummary,
  kubeconfigPaths,
  loadKubeconfig,
  readContext,
} from './src/load-kubeconfig';
export {
  dataIn,
  findEntry,
  impersonationOf,
  KubeconfigError,
  NoContextError,
  listIn,
  parseKubeconfig,
  textIn,
} from './src/parse-kubeconfig';
export { createKubeconfigClient, KubeconfigConnection } from './src/kubeconfig-connection';
export { cordon, evict } from './src/eviction';
export { expandGenerateName } from './src/generate-name';
export { WriteWindow } from './src/write-window';
