import { type Clock } from '#machinery';
import { type LocalResponse } from '../local-response';
import { type RoutedRequest } from '../routed-request';

/** About as many as nginx keeps in a zone of 5 MB. Beyond this, the bucket that was used least recently is forgotten. */
const maximumBuckets = 50_000;
/** The status of ingress-nginx. */
const refusal: LocalResponse = { status: 503, message: 'too many requests from this address' };

interface Bucket {
  /** Requests beyond the rate. */
  readonly excess: number;
  readonly at: number;
}

/** Limits the requests of each client address to each Ingress, with the leaky bucket of nginx's `limit_req`. The counts outlast routing tables. */
export class RateLimiter {
  private readonly buckets = new Map<string, Bucket>();
  private readonly inProgress = new Map<string, number>();

  constructor(private readonly clock: Clock) {}

  /** Counts a request until it is released, or returns the response that refuses it. A refused request does not count. */
  admit(routed: RoutedRequest): LocalResponse | undefined {
    const { rateLimits, owner } = routed.route;
    const { clientAddress } = routed.request.origin;
    if (rateLimits === undefined || routed.compiled.isUnlimited?.(clientAddress) === true) return undefined;
    const client = `${owner} ${clientAddress}`;
    const at = this.clock.monotonic();
    const next = rateLimits.rates.map(({ requests, periodMs, burst }) => {
      const key = `${client} ${periodMs}`;
      const known = this.buckets.get(key);
      if (known === undefined) return { key, excess: 0, burst };
      // A client that keeps being refused must not be forgotten.
      this.remember(key, known);
      return { key, excess: Math.max(0, known.excess + 1 - ((at - known.at) * requests) / periodMs), burst };
    });
    const isBusy = rateLimits.concurrent > 0 && (this.inProgress.get(client) ?? 0) >= rateLimits.concurrent;
    if (isBusy || next.some(({ excess, burst }) => excess > burst)) return refusal;
    for (const { key, excess } of next) this.remember(key, { excess, at });
    this.count(client, 1);
    routed.onRelease = () => this.count(client, -1);
    return undefined;
  }

  private remember(key: string, bucket: Bucket): void {
    this.buckets.delete(key);
    this.buckets.set(key, bucket);
    if (this.buckets.size > maximumBuckets) this.buckets.delete(this.buckets.keys().next().value as string);
  }

  private count(client: string, change: number): void {
    const count = (this.inProgress.get(client) ?? 0) + change;
    if (count > 0) this.inProgress.set(client, count);
    else this.inProgress.delete(client);
  }
}
