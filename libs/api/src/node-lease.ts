/**
 * On the Lease of a node: the node is NotReady as soon as the Lease has run out, instead of after the node controller's grace period. An
 * agent with a short Lease sets it when it starts. It is removed before a planned restart, so that pods stay in their Services.
 */
export const strictLeaseAnnotation = 'nestor.dev/strict-lease';

/** The Lease of a node that sends its heartbeats on the bus has this duration. Its annotation has the seconds that the node may be silent. */
export const busHeartbeatLease = { durationSeconds: 150, annotation: 'nestor.dev/heartbeat-timeout' } as const;
