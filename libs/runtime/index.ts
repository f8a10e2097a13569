/** The container runtime interface, with its implementations. See README.md. */
export * from './src/container-runtime';
export { execBounded } from './src/bounded-exec';
export { interfacesOfMachine } from './src/stats/interface-stats';
export {
  type DetailedContainerStats,
  type GroupDetails,
  type GroupStats,
  type InterfaceStats,
  type PodIdentity,
  type PodStats,
  type ResourceStats,
} from './src/stats/pod-stats';
export { createDockerRuntime, type DockerRuntime } from './src/docker/docker-runtime';
export { bridgeName, type PodNetworkConfig } from './src/pod-network-config';
export { readFakeAnnotations } from './src/fake/annotations';
export { createFakeRuntime, type FakeRuntime } from './src/fake/fake-runtime';
export { connectToDocker } from './src/docker/connection';
export { EngineImages, type EngineRegistryAccess } from './src/docker/engine-images';
export { ClusterContainers, containerPaths } from './src/docker/cluster-containers';
export { ensureClusterImage } from './src/docker/cluster-image';
export { Engine } from './src/docker/engine';
export { dialEngine, type EngineAddress, engineOfHost, engineOfUser } from './src/docker/engine-address';
export { engineName } from './src/docker/engine-version';
export { type Leftover } from './src/docker/purge-cluster';
export { type CniDirectories } from './src/native/network/cni/cni-network';
export { createNativeRuntime, type NativeRuntime } from './src/native/native-runtime';
export { olderLogs as rotatedLogs, rotate as rotateLog } from './src/native/log-rotation';
export { type WantedPrograms } from './src/native/oci-runtime/find-programs';
export { connectToHostLoopback } from './src/native/rootless/host-loopback';
export { nodeAddress, resolverAddress } from './src/native/rootless/addresses';
export { type RootlessNetwork } from './src/native/rootless/host-ports';
export { ensureNodeAddress, ensureNodeNetwork } from './src/native/rootless/node-network';
export { NamespaceError, NodeNamespace } from './src/native/rootless/node-namespace';
export {
  NamespaceRelay,
  type Relay,
  RelayedPorts,
  type RelayedProtocol,
  type SocketPlace,
} from './src/native/rootless/relay';
export { purgeNative } from './src/native/purge-native';
export { whileContainersStop, whileNativeWritersPause } from './src/native/pause-containers';
