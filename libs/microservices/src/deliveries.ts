import { type BusMessage } from '#bus';
import { type ObjectClient } from '#client';

/** A message of the bus, with what `EachChange` needs to follow its subject. */
export interface Delivery {
  readonly message: BusMessage;
  readonly bytes: number;
  /** The client for the cluster that has sent it. */
  readonly client: Pick<ObjectClient, 'raw'>;
}

/** The deliveries, keyed by their message object. The transport gives interceptors nothing but the message and its subject, and handlers should see the message as it was sent. */
export const deliveries = new WeakMap<object, Delivery>();
