import { type Lease, type LeaseSpec, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, delay, formatMicroTime, hasReason, ignoring } from '#machinery';

export interface AddressLeaseOptions {
  readonly identity: string;
  readonly leaseDurationMs: number;
  readonly renewDeadlineMs: number;
  readonly retryPeriodMs: number;
  /** Whether some server accepts connections to the API at the virtual address. */
  readonly isAddressServed: (timeoutMs: number) => Promise<boolean>;
  readonly clock: Clock;
}

const key = { namespace: 'kube-system', name: 'virtual-address' };
const CONNECT_MS = 300;
/** How many lease durations a reachable holder gets to renew the Lease after the API was slow or down. */
const GRACE_DURATIONS = 5;

/**
 * The election of the server that has the virtual address. It differs from `leaseElector` so that an outage of the API does not move the
 * address: a holder that cannot renew the Lease does not release it, and the other servers wait longer for a holder that is reachable.
 */
export class AddressLease {
  private observed: DeepReadonly<Lease> | undefined;
  private observedAt = 0;
  private renewedAt = -Infinity;
  private slowAt = -Infinity;

  constructor(private readonly options: AddressLeaseOptions) {}

  /** Whether this server has renewed the Lease within the renew deadline. */
  get isHeld(): boolean {
    const { clock, renewDeadlineMs } = this.options;
    return this.namesThisServer && clock.monotonic() - this.renewedAt < renewDeadlineMs;
  }

  /** Only a renewal proves that another server knows that it has the Lease: the response to its acquisition may be lost. */
  get isRenewedByAnother(): boolean {
    const { holderIdentity, acquireTime, renewTime } = this.observed?.spec ?? {};
    return Boolean(holderIdentity) && !this.namesThisServer && renewTime !== acquireTime;
  }

  private get namesThisServer(): boolean {
    return this.observed?.spec?.holderIdentity === this.options.identity;
  }

  /** Renews the Lease, or acquires it if it is free. Call it once in each retry period. Rejects with the error of the API. */
  async compete(client: ObjectClient): Promise<void> {
    const { identity, leaseDurationMs, clock } = this.options;
    if (this.isHeld && (await this.write(client, { ...this.observed?.spec }))) return;
    await this.read(client);
    if (!this.namesThisServer && !(await this.isFree())) return;
    const { acquireTime, leaseTransitions = -1 } = this.observed?.spec ?? {};
    const now = formatMicroTime(clock.now());
    const term = this.namesThisServer
      ? { acquireTime, leaseTransitions }
      : { acquireTime: now, leaseTransitions: leaseTransitions + 1 };
    const leaseDurationSeconds = Math.ceil(leaseDurationMs / 1000);
    await this.write(client, { ...term, holderIdentity: identity, leaseDurationSeconds }, now);
  }

  /** Lets another server acquire the Lease at once. */
  async release(client: ObjectClient): Promise<void> {
    if (!this.namesThisServer) return;
    await this.read(client);
    if (this.namesThisServer) await this.write(client, { ...this.observed?.spec, holderIdentity: '' });
  }

  /**
   * Whether this server may acquire the Lease. If the Lease is about to expire, waits until then. If the holder renews it during the wait,
   * the caller's update fails with a conflict.
   */
  private async isFree(): Promise<boolean> {
    const { clock, leaseDurationMs, retryPeriodMs, isAddressServed } = this.options;
    const { holderIdentity, leaseDurationSeconds = 0 } = this.observed?.spec ?? {};
    if (!holderIdentity) return true;
    const leftMs = this.observedAt + leaseDurationSeconds * 1000 - clock.monotonic();
    if (leftMs > retryPeriodMs + CONNECT_MS) return false;
    const wasApiSlow = clock.monotonic() - this.slowAt < GRACE_DURATIONS * leaseDurationMs;
    // The check runs during the wait, so it does not delay the failover from a holder that is lost.
    const [isExcused] = await Promise.all([
      wasApiSlow && isAddressServed(CONNECT_MS),
      delay(clock, Math.max(0, leftMs)),
    ]);
    return !isExcused;
  }

  private read(client: ObjectClient): Promise<void> {
    return this.observe(ignoring(client.get(resources.leases, key), 'NotFound'));
  }

  /** @returns false if the Lease has changed since it was read */
  private async write(
    client: ObjectClient,
    spec: LeaseSpec,
    renewTime = formatMicroTime(this.options.clock.now()),
  ): Promise<boolean> {
    const startedAt = this.options.clock.monotonic();
    const lease = { metadata: key, ...this.observed, spec: { ...spec, renewTime } };
    try {
      await this.observe(
        this.observed === undefined ? client.create(resources.leases, lease) : client.update(resources.leases, lease),
      );
    } catch (error) {
      if (isLostRace(error)) return false;
      throw error;
    }
    this.renewedAt = startedAt;
    return true;
  }

  private async observe(request: Promise<DeepReadonly<Lease> | undefined>): Promise<void> {
    const { clock, renewDeadlineMs } = this.options;
    const startedAt = clock.monotonic();
    const lease = await request.catch((error: unknown) => {
      if (!isLostRace(error)) this.slowAt = clock.monotonic();
      throw error;
    });
    const now = clock.monotonic();
    if (now - startedAt > renewDeadlineMs / 4) this.slowAt = now;
    if (lease?.metadata?.resourceVersion !== this.observed?.metadata?.resourceVersion) this.observedAt = now;
    this.observed = lease;
  }
}

function isLostRace(error: unknown): boolean {
  return hasReason(error, 'Conflict', 'AlreadyExists', 'NotFound');
}
