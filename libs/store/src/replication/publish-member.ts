import { type Clock, delay } from '#machinery';
import { type Logger } from '#telemetry';
import { StoreError } from '../key-value-store';
import { type StateMachine } from '../state-machine';
import { type ClusterOptions } from './bootstrap';
import { type ReplicatedClusterAdministration } from './cluster-administration';

const RETRY_MS = 500;

export interface PublishOptions {
  readonly administration: ReplicatedClusterAdministration;
  readonly machine: StateMachine;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger?: Logger;
  readonly cluster: ClusterOptions;
  readonly memberId: bigint;
}

/**
 * Publishes this member's name and client URLs in the background until they are applied, and its peer URLs if the
 * membership has none.
 */
export function publishMember(options: PublishOptions, signal: AbortSignal): void {
  const { administration, machine, clock, random, logger, cluster, memberId } = options;
  const isPublished = (): boolean => {
    const self = machine.membership.members.get(memberId);
    return self?.name === cluster.name && self.clientUrls.join() === cluster.clientUrls.join();
  };
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        const self = machine.membership.members.get(memberId);
        if (self !== undefined && self.peerUrls.length === 0) await administration.announce(cluster.peerUrls);
        if (self !== undefined && !isPublished()) await administration.publish(cluster.name, cluster.clientUrls);
        if (isPublished()) return;
      } catch (err) {
        if (!(err instanceof StoreError) || err.code === 'closed') return;
        logger?.debug({ err }, 'failed to publish this member, retrying');
      }
      // Rejects only if the signal aborts, which ends the loop.
      await delay(clock, RETRY_MS * (1 + random()), signal).catch(() => undefined);
    }
  };
  void run();
}
