import { type Offer, type SnapshotLists } from '#volumes/replicated';
import { body, bytes, json, type OperationGroup } from './operation';

export interface OfferList {
  /** For the next request. */
  readonly pass: number;
  readonly offers: readonly Offer[];
}

export interface SendRequest {
  readonly standby: string;
  readonly offer: Offer;
  /** Which volume of the offer. */
  readonly index: number;
  /** The snapshots on which the standby can apply an increment. */
  readonly has: SnapshotLists;
}

export interface MeasureRequest {
  /** The name of a volume of `local-path`. */
  readonly localVolume: string;
}

export interface OffersRequest {
  /** From the last `OfferList`, or -1 to get the offers at once. */
  readonly pass: number;
}

const sendRequest = body<SendRequest>((z) =>
  z.where(
    z.object({
      standby: z.name,
      offer: z.object({ asOf: z.number(), volumes: z.array(z.object({ name: z.name, snapshot: z.snapshotName })) }),
      index: z.integer(0),
      has: z.record(z.name, z.array(z.snapshotName)),
    }),
    ({ offer, index }) => index < offer.volumes.length,
    'must have an index that is within offer.volumes',
  ),
);

/** A server has these only with the setting `replicatedVolumes`. */
export const volumes = {
  measure: {
    path: 'volumes/measure',
    description: 'Reports the bytes that a replicated claim needs for the files of a local volume.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<MeasureRequest>((z) => z.object({ localVolume: z.name })),
    response: json<number>(),
  },
  offers: {
    path: 'volumes/offers',
    description: 'Waits for the next pass of the primary, and lists the snapshots that it offers.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<OffersRequest>((z) => z.object({ pass: z.integer(-1) })),
    response: json<OfferList>(),
  },
  send: {
    path: 'volumes/send',
    description: 'Sends an offered snapshot to a standby, as a stream of btrfs send.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: sendRequest,
    response: bytes,
  },
} satisfies OperationGroup;
