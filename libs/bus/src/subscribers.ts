import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type ObjectEvent } from './event-message';

// What gateways and the clients of the public bus agree on. docs/reference/bus.md describes it for other clients.

/** Where components and subscribers get their credentials. */
export const busCredentialsPath = '/nestor/v1/bus-credentials';
/** `?subject=…&after=<revision>` responds with a `BusMessage`. */
export const busReplayPath = '/nestor/v1/bus-replay';
/** `?subject=…`, optionally with `at`, `namespace` and `continue`, responds with an `ObjectPage`. */
export const busObjectsPath = '/nestor/v1/bus-objects';
/** The ALPN name with which a client asks the API's port for the NATS protocol instead of HTTP. */
export const natsAlpnProtocol = 'nats';
export const defaultExpirationSeconds = 3600;

/** All changes of one resource after the revision `prev`, up to and including `rev`. It is the public part of an `EventMessage`. */
export interface BusMessage {
  readonly prev: number;
  readonly rev: number;
  readonly events: readonly ObjectEvent[];
}

export interface SubscriberRequest {
  /** The public key of a NATS user, `U…`. */
  readonly publicKey: string;
  /** May have wildcards. Absent: all subjects that the user may subscribe to, now or later. */
  readonly subjects?: readonly string[];
  /** Default: an hour. At most a day. */
  readonly expirationSeconds?: number;
}

export interface SubscriberGrant {
  /** The JWT that the client sends when it connects. */
  readonly token: string;
  /** Milliseconds since the epoch, by the gateway's clock. */
  readonly expiresAt: number;
  /** The subjects that the token is good for at present, without wildcards. */
  readonly subjects: readonly string[];
}

/** A part of the objects that a subject's resource had at the revision `rev`. */
export interface ObjectPage {
  readonly rev: number;
  readonly objects: readonly DeepReadonly<KubernetesObject>[];
  /** Requests the next page. Absent on the last one. */
  readonly continue?: string;
}
