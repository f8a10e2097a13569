import { base32 } from './event-message';

/** Above this number of nodes, agents spread out their work after a failure, which would otherwise overload the control plane. */
export const smallClusterNodes = 100;

/** The node controller's response to a heartbeat. */
export interface HeartbeatReceipt {
  /** Minimum interval between acknowledged heartbeats. It also limits the Lease's renewals while the controller does not respond. */
  readonly pauseMs: number;
}

/** Where a node publishes its heartbeats, or sends them as requests for a receipt. @param user absent: all nodes */
export function heartbeatSubject(kind: 'plain' | 'receipt', user?: string): string {
  return `nestor.heartbeat.${user === undefined ? '*' : base32(user)}.${kind}`;
}
