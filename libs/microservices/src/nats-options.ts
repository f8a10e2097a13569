import { Logger } from '@nestjs/common';
import { type NatsOptions } from '@nestjs/microservices';
import { type BusMessage } from '#bus';
import { createTransportClient, findCluster } from '#client';
import { Subscriber } from '#client/subscriber';
import { decodeJson, systemClock } from '#machinery';
import { deliveries } from './deliveries';

export interface BusOptions {
  /** The patterns of the service's `@EventPattern`s. The credentials are good for these alone. */
  readonly subjects: readonly string[];
  /** A path, or the text of a kubeconfig. Default: `KUBECONFIG`; without it a pod's ServiceAccount, or `~/.kube/config`. */
  readonly kubeconfig?: string;
  /** Default: the current context. */
  readonly context?: string;
  /** How long each set of credentials is valid. Default: an hour. At most a day. */
  readonly expirationSeconds?: number;
}

/**
 * The options with which Nest's `Transport.NATS` subscribes to the cluster's bus. The credentials in them are renewed while the transport runs.
 * Rejects with `ApiError` if the user may not watch a subject's resource in all namespaces, or if the cluster does not respond.
 */
export async function natsOptions(options: BusOptions): Promise<NonNullable<NatsOptions['options']>> {
  const { subjects, kubeconfig, context, expirationSeconds } = options;
  if (!Array.isArray(subjects)) throw new TypeError("natsOptions needs subjects, such as ['nestor.event.core.pods']");
  const logger = new Logger('NestorBus');
  const { access, connection } = await findCluster({ kubeconfig, context, userAgent: 'nestor-microservices' });
  // Never closed, because the transport does not tell its options when it stops. Idle connections end after a few seconds.
  const client = createTransportClient(connection, { clock: systemClock, random: Math.random });
  const onProblem = (message: string): void => logger.warn(message);
  const subscriber = await Subscriber.create({
    access,
    client,
    subjects,
    expirationSeconds,
    clock: systemClock,
    onProblem,
  });
  return {
    ...subscriber.natsOptions,
    deserializer: {
      // Nest 11 passes the payload, and Nest 12 the message.
      deserialize(received: Uint8Array | { readonly data: Uint8Array }, { channel }: { channel?: string } = {}) {
        subscriber.noteMessage();
        const data = 'data' in received ? received.data : received;
        const message = decodeJson(Buffer.from(data).toString()) as unknown as BusMessage;
        deliveries.set(message, { message, bytes: data.length, client });
        return { pattern: channel, data: message };
      },
    },
  };
}
