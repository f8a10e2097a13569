/** The rules about pods that several components share. All functions are pure; see README.md. */
export { podsToDelete } from './src/deletion-order';
export {
  containerUserPrefix,
  decodeHookSteps,
  encodeHookSteps,
  type HookStep,
  overlapAnnotation,
  pidsLimitPrefix,
  postStartCondition,
  stopSignalPrefix,
  survivesPostStartAnnotation,
} from './src/docker-behaviour';
export { type HostPort, hostPortsConflict, hostPortsOf } from './src/host-ports';
export {
  addressKeyAnnotation,
  deadlineGraceAnnotation,
  leaveFilesAnnotation,
  restartAnnotation,
  runOnceAnnotation,
  signalAnnotation,
  startOnAttachAnnotation,
  staysExited,
  suspendingCondition,
} from './src/lifecycle-annotations';
export { type NodeMatcher, nodeSelectorTermMatcher, requiredNodeAffinity } from './src/node-affinity';
export { runsKubelet } from './src/node-kind';
export { podAddresses, podAddressOf } from './src/pod-addresses';
export { podFromTemplate } from './src/pod-from-template';
export {
  hasStaleStatus,
  isBeingCreated,
  isPodActive,
  isPodAvailable,
  isPodReady,
  isPodTerminal,
  isPodTerminating,
  msUntilAvailable,
  silentNodeReason,
} from './src/pod-state';
export { computeQosClass, hasPodLevelResources, qosClassOf } from './src/qos';
export { containerResources, isPodLevelResource, podLimits, podRequests, type ResourceAmounts } from './src/resources';
export { mayRestartAllContainers } from './src/restart-rules';
export { safeSysctls } from './src/safe-sysctls';
export { isTolerated, spreadingTaint, tolerates, untoleratedTaint, withDaemonTolerations } from './src/tolerations';
export { execUserPrefix, userAnnotation } from './src/user-annotation';
export { type Workload, workloadOf } from './src/workload';
