import { base32 } from '#bus';
import { type ReplicaState } from './replica-state';

/** Says that a process has metrics. Every process of a component sends one every 15 s, and one with the metrics when they are asked for. */
export interface ProcessReport {
  /** The user name of the process. NATS lets only this user publish reports under this name. */
  readonly user: string;
  /** The name of upstream's program, as in the label `job`. */
  readonly job: string;
  /** Unique among the processes of a component: `host:port`. */
  readonly instance: string;
  /** Prometheus' text format, compressed with gzip, in base64. */
  readonly metrics?: string;
  /** The process's version, queue and health. Present only when the dashboard has asked for them with a `ProcessSurvey`. */
  readonly state?: ReplicaState;
}

/** Asks a process for its metrics. Its next report has them. */
export interface ProcessMetricsRequest {
  readonly user: string;
  readonly instance: string;
}

/** Asks all processes for their state. Like a `ProcessMetricsRequest`, it is published on `processMetricsSubject`. */
export interface ProcessSurvey {
  readonly isSurvey: true;
}

export const processMetricsSubject = 'nestor.process-metrics';

/** The subject of a user's reports. Without a user: the pattern of all subjects. */
export function processReportSubject(user?: string): string {
  return `nestor.process.${user === undefined ? '*' : base32(user)}`;
}
