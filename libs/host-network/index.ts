/** Services, NetworkPolicies and routes to other hosts, in the kernel of this host. See README.md. */
export { createRunCommand, type RunCommand } from './src/host/command';
export { createNetworkPolicies, type NetworkPolicies } from './src/network-policy/network-policies';
export { createPolicyHost, removeNetworkPolicies } from './src/network-policy/policy-host';
export { createOverlay, type OverlayDependencies } from './src/overlay/overlay';
export {
  createOverlayHost,
  type OverlayHost,
  type OverlayHostOptions,
  removeOverlay,
} from './src/overlay/overlay-host';
export { podNetworkOptions, type PodNetworkInput } from './src/overlay/pod-network';
export { type HostFiles } from './src/host/host-files';
export {
  createHostNetwork,
  hostNetworkError,
  type HostNetwork,
  type HostNetworkOptions,
  removeServiceRules,
} from './src/service-proxy/host-network';
export { type HostNetworkState } from './src/service-proxy/host-network-state';
export {
  createServiceProxy,
  type ServiceProxy,
  type ServiceProxyConfig,
  type ServiceProxyDependencies,
  type TerminatingPod,
} from './src/service-proxy/service-proxy';
