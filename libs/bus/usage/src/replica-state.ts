import { type BusTraffic } from '#bus';

/** What one replica of a service says about itself. A field is absent if the replica does not know it, or has no such thing. */
export interface ReplicaState extends Partial<BusTraffic> {
  /** When the state was read, in milliseconds since the epoch. Readers compute rates from two states. */
  readonly time: number;
  readonly version?: string;
  /** Absent without an election. */
  readonly isLeading?: boolean;
  /** The number of objects that wait for work. */
  readonly queued?: number;
  /** The store revision that all of its caches have reached. */
  readonly revision?: number;
  /** What keeps it from doing its work. */
  readonly problems?: readonly string[];
}

/** Gateways and node agents serve their `ReplicaState` here over HTTPS, so that it can be read while the bus is down. */
export const replicaStatePath = '/nestor/v1/replica-state';
