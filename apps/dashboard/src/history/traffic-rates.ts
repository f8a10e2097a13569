import { type NodeTraffic, type TrafficCounts, type UsageReport } from '#bus/usage';

/** Bytes a second. */
export interface TrafficRate {
  readonly received: number;
  readonly sent: number;
}

interface Measurement {
  readonly traffic: NodeTraffic;
  /** By the clock of this process. */
  readonly receivedAt: number;
  /** By the keys of `trafficKey`. */
  readonly rates: ReadonlyMap<string, TrafficRate>;
}

/** Nodes report their traffic every minute. One report may be lost. */
const silentMs = 150_000;

export const trafficKey = (kind: string, namespace: string, name: string): string => `${kind}/${namespace}/${name}`;

/** Computes the network traffic of nodes and pods from the byte counts in the reports of the node agents. */
export class TrafficRates {
  private readonly nodes = new Map<string, Measurement>();

  /** @param now by a monotonic clock, like the time of `current` */
  add({ node, traffic }: UsageReport, now: number): void {
    if (traffic === undefined) return;
    const rates = ratesBetween(node, this.nodes.get(node)?.traffic, traffic);
    this.nodes.set(node, { traffic, receivedAt: now, rates });
  }

  /** The rates of all nodes that have reported lately. */
  current(now: number): ReadonlyMap<string, TrafficRate> {
    const all = new Map<string, TrafficRate>();
    for (const [node, { receivedAt, rates }] of this.nodes) {
      if (now - receivedAt > silentMs) this.nodes.delete(node);
      else for (const [key, rate] of rates) all.set(key, rate);
    }
    return all;
  }
}

function ratesBetween(
  node: string,
  before: NodeTraffic | undefined,
  { time, machine, pods }: NodeTraffic,
): ReadonlyMap<string, TrafficRate> {
  const rates = new Map<string, TrafficRate>();
  if (before === undefined || time <= before.time) return rates;
  const add = (key: string, former: TrafficCounts | undefined, latest: TrafficCounts): void => {
    if (former === undefined) return;
    const seconds = (time - before.time) / 1000;
    const received = (latest.receivedBytes - former.receivedBytes) / seconds;
    const sent = (latest.sentBytes - former.sentBytes) / seconds;
    // The counts began at 0 again.
    if (received >= 0 && sent >= 0) rates.set(key, { received, sent });
  };
  add(trafficKey('Node', '', node), before.machine, machine);
  const former = new Map(before.pods.map((pod) => [pod.podUid, pod]));
  for (const pod of pods) add(trafficKey('Pod', pod.namespace, pod.pod), former.get(pod.podUid), pod);
  return rates;
}
