/** From objects, events and last log lines to root causes. All functions are pure; see README.md. */
export { type Cause, type CauseId, causesOf, type Field, formatRef, type ObjectRef, refKey, refOf } from './src/cause';
export { type CrowdedWorkload, findCrowdedWorkloads, findCrowdingNotes } from './src/crowding';
export { diagnose } from './src/diagnose';
export { formatCauses } from './src/format';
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
export { type Catalogue, english, textOf } from './src/texts/catalogue';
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
