import { Counter, metricsIn, type Registry } from '#telemetry';

/** Metrics of the connections to one peer, with etcd's names. */
export interface PeerMetrics {
  sent(bytes: number): void;
  received(bytes: number): void;
  sendFailed(): void;
  /** The peer has accepted a message stream. */
  connected(): void;
  /** That stream has ended. */
  disconnected(): void;
  roundTrip(ms: number): void;
  snapshotSent(isTaken: boolean): void;
  snapshotReceived(): void;
}

/** 0.1 ms to 3 s, doubling: the buckets that etcd uses for network latencies. */
const buckets = Array.from({ length: 16 }, (_, power) => 0.0001 * 2 ** power);

/** @returns a function that creates the metrics of one peer by its id */
export function createPeerMetrics(registry: Registry, self: string): (peer: string) => PeerMetrics {
  const registers = [registry];
  const { counter, gauge, histogram } = metricsIn(registry);
  const { counter: to } = metricsIn(registry, '', ['To']);
  const labelNames = ['Local', 'Remote'] as const;

  const sentBytes = bytesCounter(
    { name: 'etcd_network_peer_sent_bytes_total', help: 'Bytes of messages sent to a peer.', registers },
    'To',
  );
  const receivedBytes = bytesCounter(
    { name: 'etcd_network_peer_received_bytes_total', help: 'Bytes of messages received from a peer.', registers },
    'From',
  );
  const sendFailures = to('etcd_network_peer_sent_failures_total', 'Messages to a peer that could not be sent.');
  const snapshotsSent = to('etcd_network_snapshot_send_success', 'Snapshots that a peer has received.');
  const snapshotsLost = to('etcd_network_snapshot_send_failures', 'Snapshots that could not be sent to a peer.');
  const snapshotsReceived = counter('etcd_network_snapshot_receive_success', 'Snapshots received from a peer.', [
    'From',
  ]);
  const roundTrips = histogram(
    'etcd_network_peer_round_trip_time_seconds',
    'Round-trip time of pings to a peer.',
    buckets,
    ['To'],
  );
  const active = gauge('etcd_network_active_peers', 'Peers with an open message stream from this member.', labelNames);
  const disconnects = counter(
    'etcd_network_disconnected_peers_total',
    'Connections to a peer that were lost.',
    labelNames,
  );

  return (peer) => {
    const both = { Local: self, Remote: peer };
    let isActive = false;
    return {
      sent: (bytes) => sentBytes(peer, bytes),
      received: (bytes) => receivedBytes(peer, bytes),
      sendFailed: () => sendFailures.inc({ To: peer }),
      connected() {
        isActive = true;
        active.set(both, 1);
      },
      disconnected() {
        if (isActive) disconnects.inc(both);
        isActive = false;
        active.set(both, 0);
      },
      roundTrip: (ms) => roundTrips.observe({ To: peer }, ms / 1000),
      snapshotSent: (isTaken) => (isTaken ? snapshotsSent : snapshotsLost).inc({ To: peer }),
      snapshotReceived: () => snapshotsReceived.inc({ From: peer }),
    };
  };
}

/**
 * Counts bytes per peer. The counts are added to the metric only when it is scraped, because looking up its labels
 * takes as long as sending a message.
 */
function bytesCounter(
  options: { readonly name: string; readonly help: string; readonly registers: Registry[] },
  label: 'To' | 'From',
): (peer: string, bytes: number) => void {
  const counted = new Map<string, number>();
  new Counter({
    ...options,
    labelNames: [label],
    collect() {
      for (const [peer, bytes] of counted) this.inc({ [label]: peer }, bytes);
      counted.clear();
    },
  });
  return (peer, bytes) => void counted.set(peer, (counted.get(peer) ?? 0) + bytes);
}
