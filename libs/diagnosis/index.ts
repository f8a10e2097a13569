/** From objects, events and last log lines to root causes. All functions are pure; see README.md. */
export { adaptStep, formatCommand, type Reader } from './src/advice';
export {
  causesOf,
  type Evidence,
  type Field,
  formatRef,
  type ObjectRef,
  type Problem,
  type ProblemId,
  refKey,
  refOf,
  type Step,
} from './src/problem';
export { type CrowdedWorkload, findCrowdedWorkloads, findCrowdingNotes } from './src/crowding';
export { findStoppedProjects } from './src/compose-services';
export { findDnsProblems } from './src/dns-records';
export { diagnose } from './src/diagnose';
export { classifyUnavailableApi, type ClusterProblems, problemsPath } from './src/cluster-problems';
export { mergeProblems } from './src/merge-problems';
export { findNodeProblems } from './src/rules/nodes';
export { describeGrowth, findVolumeProblems, type VolumeSurroundings } from './src/volume-problems';
export { createProblem } from './src/create-problem';
export { quote } from './src/evidence';
export {
  formatProblemLine,
  formatProblems,
  summarizeAdvice,
  summarizeProblem,
  summarizeWithEvidence,
} from './src/format';
export { claimDataRef, claimRef, clusterRef, componentRef, isOutage, machineRef } from './src/subjects';
export { type ProblemDefinition, problemDefinitions } from './src/texts/definitions';
export { type Permission, type StepDefinition, stepDefinitions, type StepId } from './src/texts/steps';
export {
  type ContainerLog,
  type ListScope,
  type LogRequest,
  type NeededResource,
  lineBreakMark,
  neededResources,
  type Snapshot,
  type TlsCertificate,
} from './src/snapshot';
export { type Catalogue, english, translate } from './src/texts/catalogue';
export { wantedLogs } from './src/wanted-logs';
export { type ConnectionTrace, traceConnection } from './src/connection';
export { finding } from './src/finding';
export { likelyName } from './src/near-names';
export { toCause } from './src/root-causes';
export { traceUrl } from './src/url';
export {
  type HttpOutcome,
  type HttpRequest,
  type Inspection,
  type InspectionRequest,
  inspectorAgent,
  isSuccess,
  type ListeningSocket,
  type Unread,
} from './src/inspections';
export { type Hop } from './src/url-hops';
