import { type Bus, type HeartbeatReceipt, heartbeatSubject, type Message, unbase32 } from '#bus';
import { users } from '#process';

/** Two pauses are shorter than the default grace period. */
const LARGE_CLUSTER_PAUSE_MS = 20_000;

interface HeartbeatListener {
  /** The broker has checked that the node is the sender. */
  onHeartbeat(node: string): void;
  isLargeCluster(): boolean;
}

/** Receives the heartbeats of workers until the term ends. Workers that get no receipt renew their Leases instead. */
export function listenToHeartbeats(bus: Bus, term: AbortSignal, listener: HeartbeatListener): void {
  if (term.aborted) return;
  const receive = ({ subject }: Message): void =>
    listener.onHeartbeat(unbase32(subject.split('.')[2]!).slice(users.node('').length));
  const confirm = (message: Message): Promise<HeartbeatReceipt> => {
    receive(message);
    return Promise.resolve({ pauseMs: listener.isLargeCluster() ? LARGE_CLUSTER_PAUSE_MS : 0 });
  };
  const subscriptions = [
    bus.subscribe(heartbeatSubject('plain'), receive),
    bus.serve(heartbeatSubject('receipt'), 'node-controller', confirm),
  ];
  term.addEventListener('abort', () => subscriptions.forEach((one) => one.close()), { once: true });
}
