import { type Lease, type LeaseSpec, resources } from '#api';
import { type Fence, type ObjectClient } from '#client';
import {
  type DeepReadonly,
  ignoring,
  type ObjectKey,
  delay,
  formatMicroTime,
  unlessAborted,
  untilNextPeriod,
  waitAtMost,
} from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { deepEqualSemantic } from './deep-equal';
import { type ElectionGroup } from './election-group';
import { type LeaderElector } from './leader-elector';

export interface LeaseElectorOptions extends BaseDependencies {
  /** Must not send a fence: fences are checked against the Lease that this client writes. */
  readonly client: ObjectClient;
  readonly lease: ObjectKey;
  /** Unique to this replica. */
  readonly identity: string;
  /** How long other replicas wait after the last renewal that they observed. Default 15 s. */
  readonly leaseDurationMs?: number;
  /** How long this replica keeps leading without a successful renewal. Must be less than `leaseDurationMs`. Default 10 s. */
  readonly renewDeadlineMs?: number;
  /** Between attempts to acquire or renew. Default 2 s. */
  readonly retryPeriodMs?: number;
  /**
   * Whether the cluster has no other replica. The leader then renews only every fourth period, if the Lease lasts that long. The skipped
   * periods do not count towards `renewDeadlineMs`, so after an outage only the fence protects from an unexpected replica.
   */
  readonly isAlone?: () => boolean;
  /**
   * This replica competes only while the group leads, and then takes the Lease from the group's previous leader at once. It renews the
   * Lease only after it has written. A replica outside the group can therefore take over, and only the fence stops this one's next write.
   */
  readonly group?: ElectionGroup;
}

/** The end of the holder's identity, if it is in a group. */
const GROUP_SUFFIX = '_grouped';

/** Whether the holder takes part in a shared election, and so renews this Lease only after a write. */
export function isHeldByGroup(lease: DeepReadonly<Lease>): boolean {
  return lease.spec?.holderIdentity?.endsWith(GROUP_SUFFIX) === true;
}

type Lead = Parameters<LeaderElector['run']>[0];

/**
 * client-go's leader election on a Lease. Expiry is measured on this replica's monotonic clock from the last change it observed, so clock
 * skew and clock jumps are harmless. A leader that cannot renew the Lease stops before another replica may start, except while
 * `isAlone` is true, or in a `group`.
 */
export function leaseElector(options: LeaseElectorOptions): LeaderElector {
  const identity = options.group === undefined ? options.identity : options.identity + GROUP_SUFFIX;
  const elector = new LeaseElection({ ...options, identity });
  return {
    run: (lead) => elector.run(lead),
    stop: () => elector.stop(),
    fence: () => elector.fence(),
    isLeading: () => elector.isLeading(),
    isAlone: options.isAlone,
  };
}

class LeaseElection {
  private readonly stopping = new AbortController();
  private readonly durationMs: number;
  private readonly deadlineMs: number;
  private readonly periodMs: number;
  private observed: DeepReadonly<Lease> | undefined;
  private observedAt = 0;
  private term: Fence | undefined;
  private running: Promise<void> | undefined;
  /** Of the latest term. It aborts when the term ends. */
  private termSignal: AbortSignal | undefined;
  /** Called before each write of the controller. */
  private onWrite: (() => void) | undefined;

  constructor(private readonly options: LeaseElectorOptions) {
    this.durationMs = options.leaseDurationMs ?? 15_000;
    this.deadlineMs = options.renewDeadlineMs ?? 10_000;
    this.periodMs = options.retryPeriodMs ?? 2000;
  }

  run(lead: Lead): Promise<void> {
    if (this.running !== undefined) return Promise.reject(new Error('this elector runs already'));
    const compete = (signal: AbortSignal): Promise<void> => this.compete(lead, signal);
    const { signal } = this.stopping;
    return (this.running = this.options.group?.inEachTerm(signal, compete) ?? compete(signal));
  }

  isLeading(): boolean {
    return this.termSignal?.aborted === false;
  }

  fence(): Fence | undefined {
    this.onWrite?.();
    return this.term;
  }

  async stop(): Promise<void> {
    this.stopping.abort(new Error('stopped'));
    await this.running?.catch(() => undefined);
  }

  private async compete(lead: Lead, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (!(await this.tryAcquireOrRenew())) {
        await this.pause(this.untilNextAttempt(), signal);
        continue;
      }
      const { lease, identity } = this.options;
      this.term = { lease, holder: identity, transitions: this.observed?.spec?.leaseTransitions ?? 0 };
      this.options.logger.info({ lease: lease.name, identity }, 'became leader');
      await this.leadOnce(lead, signal);
      // If the group has lost its Lease, the API is probably unreachable, and the group's next leader needs no release.
      if (!signal.aborted || this.stopping.signal.aborted) await this.release();
    }
  }

  /** Runs `lead` while the lease is renewed; returns when it has ended. */
  private async leadOnce(lead: Lead, ended: AbortSignal): Promise<void> {
    const term = new AbortController();
    const signal = AbortSignal.any([term.signal, ended]);
    this.termSignal = signal;
    let isOver = false;
    const leading = lead(signal, Number(this.observed?.metadata?.resourceVersion ?? 0)).finally(() => (isOver = true));
    leading.catch(() => term.abort(new Error('the leader failed')));
    // The deadline counts from the start of the last successful renewal.
    let renewedAt = this.options.clock.monotonic();
    let isRenewed = true;
    while (!signal.aborted && !isOver) {
      const written = isRenewed && this.options.group !== undefined ? this.nextWrite(signal) : undefined;
      const pauseMs = untilNextPeriod(this.options.clock, isRenewed ? this.renewalPeriod() : this.periodMs);
      if (isRenewed && this.options.isAlone?.() === true) renewedAt += Math.max(0, pauseMs - this.periodMs);
      await this.pause(pauseMs, signal);
      if (written !== undefined) {
        await written;
        renewedAt = this.options.clock.monotonic();
      }
      if (signal.aborted) break;
      const startedAt = this.options.clock.monotonic();
      const left = this.deadlineMs - (startedAt - renewedAt);
      isRenewed = await this.within(left, this.tryRenew());
      if (isRenewed) renewedAt = startedAt;
      if (
        this.holder() !== this.options.identity ||
        // The renewal has acquired the Lease anew, after another holder. The store would refuse all writes of the old term.
        (this.observed?.spec?.leaseTransitions ?? 0) !== this.term?.transitions ||
        this.options.clock.monotonic() - renewedAt >= this.deadlineMs
      ) {
        this.options.logger.warn({ lease: this.options.lease.name }, 'lost leadership');
        term.abort(new Error('leadership lost'));
      }
    }
    await leading;
  }

  /** Also resolves when the signal aborts. */
  private async nextWrite(signal: AbortSignal): Promise<void> {
    await unlessAborted(signal, () => new Promise<void>((resolve) => (this.onWrite = resolve))).catch(() => undefined);
    this.onWrite = undefined;
  }

  /** Updates the Lease without a GET, as client-go does. If that fails, reads it and tries again. Never rejects. */
  private async tryRenew(): Promise<boolean> {
    const { client, clock, lease, identity, logger } = this.options;
    // A read that timed out may have completed since, and found another holder. Do not renew the Lease for that holder.
    if (this.holder() !== identity) return false;
    try {
      const spec = { ...this.observed?.spec, renewTime: formatMicroTime(clock.now()) };
      this.observe(await client.update(resources.leases, { ...this.observed, spec }));
      return this.holder() === identity;
    } catch (error) {
      logger.debug({ err: error, lease: lease.name }, 'lease not renewed; reading it again');
      return this.tryAcquireOrRenew();
    }
  }

  /** True if this replica holds the lease now. Never rejects. */
  private async tryAcquireOrRenew(): Promise<boolean> {
    const { client, clock, lease, identity, logger } = this.options;
    const now = formatMicroTime(clock.now());
    try {
      const current = await ignoring(client.get(resources.leases, lease), 'NotFound');
      if (current === undefined) {
        const spec = this.spec({ acquireTime: now, renewTime: now, leaseTransitions: 0 });
        this.observe(await client.create(resources.leases, { metadata: { ...lease }, spec }));
        return true;
      }
      this.observe(current);
      const isOurs = current.spec?.holderIdentity === identity;
      const isFree = this.holder() === '' || (this.options.group !== undefined && this.holder().endsWith(GROUP_SUFFIX));
      if (!isOurs && !isFree && this.untilExpiry() > 0) return false;
      const spec = this.spec({
        acquireTime: isOurs ? current.spec?.acquireTime : now,
        renewTime: now,
        leaseTransitions: (current.spec?.leaseTransitions ?? 0) + (isOurs ? 0 : 1),
      });
      this.observe(await client.update(resources.leases, { ...current, spec }));
      return true;
    } catch (error) {
      logger.debug({ err: error, lease: lease.name }, 'lease not acquired or renewed');
      return false;
    }
  }

  /** Releases the Lease so that the next replica can lead at once. If that fails, the Lease expires after its duration. */
  private async release(): Promise<void> {
    const { client, clock, identity, logger } = this.options;
    if (this.observed === undefined || this.holder() !== identity) return;
    const now = formatMicroTime(clock.now());
    const { leaseTransitions } = this.observed.spec ?? {};
    const spec: LeaseSpec = {
      holderIdentity: '',
      leaseDurationSeconds: 1,
      acquireTime: now,
      renewTime: now,
      leaseTransitions,
    };
    try {
      this.observe(await client.update(resources.leases, { ...this.observed, spec }));
    } catch (error) {
      logger.warn({ err: error }, 'lease not released');
    }
  }

  private spec(times: Pick<LeaseSpec, 'acquireTime' | 'renewTime' | 'leaseTransitions'>): LeaseSpec {
    const leaseDurationSeconds = Math.ceil(this.durationMs / 1000);
    return { holderIdentity: this.options.identity, leaseDurationSeconds, ...times };
  }

  private observe(lease: DeepReadonly<Lease>): void {
    if (this.observed === undefined || !deepEqualSemantic(this.observed.spec, lease.spec)) {
      this.observedAt = this.options.clock.monotonic();
    }
    this.observed = lease;
  }

  private untilExpiry(): number {
    const durationMs = (this.observed?.spec?.leaseDurationSeconds ?? this.durationMs / 1000) * 1000;
    return this.observedAt + durationMs - this.options.clock.monotonic();
  }

  private holder(): string {
    return this.observed?.spec?.holderIdentity ?? '';
  }

  private renewalPeriod(): number {
    return this.options.isAlone?.() === true && 5 * this.periodMs <= this.durationMs
      ? 4 * this.periodMs
      : this.periodMs;
  }

  /**
   * Milliseconds until a standby replica reads the Lease again: shortly after the leader's next renewal, or when the Lease expires
   * if that is sooner. Jitter keeps standbys from trying to acquire it at the same time.
   */
  private untilNextAttempt(): number {
    const { clock, random } = this.options;
    const [nextMs, expiryMs] = [untilNextPeriod(clock, this.periodMs, this.periodMs / 4), this.untilExpiry()];
    return expiryMs > 0 ? Math.min(nextMs, expiryMs + (random() * this.periodMs) / 10) : nextMs;
  }

  private pause(ms: number, signal: AbortSignal): Promise<void> {
    return delay(this.options.clock, ms, signal).catch(() => undefined);
  }

  /** The promise's result, or false if it takes longer than `ms`. */
  private async within(ms: number, promise: Promise<boolean>): Promise<boolean> {
    return (await waitAtMost(this.options.clock, ms, promise)) ?? false;
  }
}
