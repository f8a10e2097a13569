/** The usage of nodes and containers, as node agents publish it on the bus. */
export {
  type ContainerUsage,
  type NodeTraffic,
  type TrafficCounts,
  type Usage,
  type UsageReport,
  usageSubject,
} from './src/usage-report';
export {
  type ProcessMetricsRequest,
  processMetricsSubject,
  type ProcessReport,
  processReportSubject,
  type ProcessSurvey,
} from './src/process-report';
export { type ExpectedService, partsPath, type PartsReport, type ProbedReplica } from './src/parts-report';
export { type ReplicaState, replicaStatePath } from './src/replica-state';
