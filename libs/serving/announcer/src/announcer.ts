import { type EndpointSlice, type Lease, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { delay, formatMicroTime, ignoring, type KubernetesObject } from '#machinery';
import { type BaseDependencies, type RunningComponent } from '#telemetry';

export interface AnnouncedReplica {
  /** Name of its EndpointSlice and its Lease in `kube-system`. Must stay the same after a restart. */
  readonly name: string;
  /** Value of the label `endpointslice.kubernetes.io/managed-by` on the slices of all replicas. */
  readonly managedBy: string;
  /** `DNS endpoint`: in logs. */
  readonly description: string;
  /** Writes the EndpointSlice, and what else clients need. Called every 10 s, so it should only write what differs. */
  publish(): Promise<void>;
}

export interface AnnouncerDependencies extends BaseDependencies {
  readonly client: ObjectClient;
  /** If given, a failing first announcement is retried until the signal aborts, and then rejects. Otherwise it rejects at the first failure. */
  readonly signal?: AbortSignal;
  /** True at the stop if another process goes on as this replica. The slice and the Lease then stay. */
  readonly isReplaced?: () => boolean;
}

const NAMESPACE = 'kube-system';
const ROUND_MS = 10_000;
/** Between attempts of the first announcement, in addition to the time that the client itself waits for a response. */
const RETRY_MS = 1_000;
/** A replica that has not renewed its Lease for this long loses its slice. Long enough to survive a pause of the process or of the API. */
const EXPIRY_MS = 40_000;

/**
 * Publishes a replica as an endpoint until it is stopped. When a replica dies, the others delete its EndpointSlice and its
 * Lease. Resolves when the endpoint is published.
 */
export async function announceReplica(
  replica: AnnouncedReplica,
  dependencies: AnnouncerDependencies,
): Promise<RunningComponent> {
  const announcer = new Announcer(replica, dependencies);
  await announcer.begin();
  const running = announcer.run();
  let stopped: Promise<void> | undefined;
  return { name: `${replica.description} announcer`, stop: () => (stopped ??= announcer.stop(running)) };
}

class Announcer {
  private readonly stopping = new AbortController();
  /** The last `renewTime` of each replica, and when this process first saw it by its own clock: clocks of different hosts are never compared. */
  private readonly seen = new Map<string, { readonly renewed: string; readonly at: number }>();

  /** The last failure since the last success. */
  private failure = '';

  constructor(
    private readonly replica: AnnouncedReplica,
    private readonly dependencies: AnnouncerDependencies,
  ) {}

  async begin(): Promise<void> {
    const { clock, random, signal } = this.dependencies;
    for (;;) {
      try {
        return await this.announce();
      } catch (error) {
        if (signal === undefined) throw error;
        this.warn(error, `the ${this.replica.description} cannot be published yet, retrying`);
        await delay(clock, RETRY_MS * (0.5 + random()), signal);
      }
    }
  }

  async announce(): Promise<void> {
    await this.renew();
    await this.replica.publish();
    this.failure = '';
  }

  async run(): Promise<void> {
    const { clock, random } = this.dependencies;
    const { signal } = this.stopping;
    for (;;) {
      await delay(clock, ROUND_MS * (0.9 + random() * 0.2), signal).catch(() => undefined);
      if (signal.aborted) return;
      try {
        await this.announce();
        await this.removeExpired();
      } catch (error) {
        this.warn(error, `the ${this.replica.description} cannot be renewed, retrying`);
      }
    }
  }

  /** Deletes this replica's slice and Lease. If that fails, another replica deletes them when the Lease has expired. */
  async stop(running: Promise<void>): Promise<void> {
    this.stopping.abort(new Error('stopped'));
    await running;
    try {
      if (!this.dependencies.isReplaced?.()) await this.remove(this.replica.name);
    } catch (error) {
      this.dependencies.logger.warn(
        { err: error },
        `the ${this.replica.description} could not be removed; another replica removes it when its Lease expires`,
      );
    }
  }

  /** Logs a failure once, and not at each retry. */
  private warn(error: unknown, text: string): void {
    const { message } = error as Error;
    this.dependencies.logger[message === this.failure ? 'debug' : 'warn']({ err: error }, text);
    this.failure = message;
  }

  private async renew(): Promise<void> {
    const { client, clock } = this.dependencies;
    const key = { namespace: NAMESPACE, name: this.replica.name };
    const spec = {
      holderIdentity: this.replica.name,
      leaseDurationSeconds: EXPIRY_MS / 1000,
      renewTime: formatMicroTime(clock.now()),
    };
    const renewed = await ignoring(client.patch<Lease>(resources.leases, key, 'merge', { spec }), 'NotFound');
    if (renewed === undefined) await client.create<Lease>(resources.leases, { metadata: key, spec });
  }

  private async removeExpired(): Promise<void> {
    const { client, clock } = this.dependencies;
    const { items: slices } = await client.list<EndpointSlice>(resources.endpointSlices, {
      namespace: NAMESPACE,
      labelSelector: `endpointslice.kubernetes.io/managed-by=${this.replica.managedBy}`,
    });
    if (slices.every(({ metadata }) => metadata?.name === this.replica.name)) return this.seen.clear();
    const { items: leases } = await client.list<Lease>(resources.leases, { namespace: NAMESPACE });
    const now = clock.monotonic();
    const names = slices.map(({ metadata }) => metadata?.name ?? '');
    for (const name of names) {
      const renewed = leases.find(({ metadata }) => metadata?.name === name)?.spec?.renewTime ?? '';
      const before = this.seen.get(name);
      if (before?.renewed !== renewed) this.seen.set(name, { renewed, at: now });
      else if (now - before.at >= EXPIRY_MS && name !== this.replica.name) await this.remove(name);
    }
    for (const name of this.seen.keys()) if (!names.includes(name)) this.seen.delete(name);
  }

  private async remove(name: string): Promise<void> {
    const owned: Resource<KubernetesObject>[] = [resources.endpointSlices, resources.leases];
    for (const resource of owned) {
      await ignoring(this.dependencies.client.delete(resource, { namespace: NAMESPACE, name }), 'NotFound');
    }
  }
}
