import { type DeepReadonly } from '#machinery';
import { type Certificate, type PortName } from '../../table/routing-table';
import { type ClusterObjects } from '../cluster-objects';
import { type GatewayAddresses } from './addresses';
import { type Outcome } from './conditions';
import { type ReferenceGrants } from './reference-grants';
import { type Gateway, type GatewayListener, type ListenerSet } from './types';

/** The object that declares listeners. */
export interface ListenerParent {
  readonly kind: 'Gateway' | 'ListenerSet';
  readonly namespace: string;
  readonly object: DeepReadonly<Gateway | ListenerSet>;
}

/** A listener of a Gateway, and what its status says. */
export interface ListenerState {
  /** The Gateway that serves it. */
  readonly gateway: DeepReadonly<Gateway>;
  readonly parent: ListenerParent;
  readonly addresses: GatewayAddresses;
  readonly listener: GatewayListener;
  readonly supportedKinds: readonly string[];
  readonly certificates: readonly Certificate[];
  /** What clients have to present, as in `ClientAuthentication`. */
  readonly caBundlePem?: string;
  /** Why the listener is not accepted. */
  readonly rejected?: Outcome;
  /** Why its port could not be opened so far. It stays in the routing table, so that this is tried again. */
  readonly failure?: Outcome;
  /** The first reference that cannot be resolved, for the condition `ResolvedRefs`. */
  readonly unresolved?: Outcome;
  readonly conflict?: Outcome;
  readonly attached: Set<string>;
}

export interface ListenerContext {
  /** By Gateway. */
  readonly addresses: ReadonlyMap<string, GatewayAddresses>;
  readonly objects: ClusterObjects;
  readonly grants: ReferenceGrants;
  /** Ports that cannot be opened, with the reasons. */
  readonly failedPorts: ReadonlyMap<PortName, string>;
}
