/** `degraded`: it responds but reports a problem, or some of its replicas are missing. */
export type Health = 'working' | 'degraded' | 'down' | 'unknown';

/** A figure is absent if it is unknown, or if the replica has no such thing. */
export interface Figures {
  /** The number of objects that wait for work. */
  readonly queued?: number;
  /** How many of the revisions that the store had at the previous reading it has not seen yet. */
  readonly lag?: number;
  /** Messages a second on the bus. */
  readonly sent?: number;
  readonly received?: number;
}

export interface Replica extends Figures {
  /** Empty for a replica that should exist but has never responded, and for services in the gateway's process. */
  readonly name: string;
  readonly health: Health;
  /** Its errors, in English. */
  readonly detail?: string;
  readonly version?: string;
  readonly isLeading?: boolean;
}

export interface Service extends Figures {
  /** The name of a component, or `broker`. */
  readonly name: string;
  readonly health: Health;
  /** Its replicas elect a leader, but none that responds leads. */
  readonly lacksLeader?: boolean;
  /** Why `nestor status` counts it as down, in English. */
  readonly detail?: string;
  readonly replicas: readonly Replica[];
}

/** The response to `GET /api/control-plane`. */
export interface ControlPlane {
  /** A bus in memory has no `broker` among them. */
  readonly services: readonly Service[];
  readonly isOneProcess: boolean;
  /** Transactions of the store a second. */
  readonly writes?: number;
  /** The nodes that are not among the replicas of `node-agent`. */
  readonly otherNodes: { readonly ready: number; readonly total: number };
}
