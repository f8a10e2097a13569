import { type ReplicaState } from './replica-state';

/** A gateway serves its `PartsReport` here. */
export const partsPath = '/nestor/v1/parts';

/** A replica that a gateway has asked for its state. It has an `error` if it has not responded, and no `state` if it does not tell it. */
export interface ProbedReplica {
  readonly name: string;
  readonly state?: ReplicaState;
  readonly error?: string;
}

/** A service that should respond to a survey on the bus. */
export interface ExpectedService {
  readonly name: string;
  /** The least number of replicas. */
  readonly replicas: number;
  /** Why `nestor status` counts the service as down. */
  readonly silence?: string;
}

/** The parts of the control plane that a gateway can check without the bus, and the services that should be on the bus. */
export interface PartsReport {
  readonly storeMembers: readonly ProbedReplica[];
  readonly gateways: readonly ProbedReplica[];
  /** Empty if the bus is in memory. */
  readonly brokers: readonly ProbedReplica[];
  /** The agents of a few nodes, those that are not Ready first. */
  readonly nodeAgents: readonly ProbedReplica[];
  /** The nodes whose agents were not asked. */
  readonly otherNodes: { readonly ready: number; readonly total: number };
  readonly expectedServices: readonly ExpectedService[];
  /** Set if all services run in the gateway's process. They then respond to no survey. */
  readonly ownServices?: readonly ProbedReplica[];
}
