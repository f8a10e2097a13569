import { type CSIDriver, type Node, type PersistentVolume, resources } from '#api';
import {
  InjectClock,
  InjectLister,
  InjectLogger,
  InjectWatches,
  KeyReconciler,
  type Lister,
  type ReconcileResult,
  type TemporaryWatches,
  type Watches,
} from '#controller';
import { type Clock, ignoring } from '#machinery';
import { type Logger } from '#telemetry';
import { replicated } from '#volumes/replicated';
import { VolumePlacer } from './placer';
import { ReplicatedProvisioner } from './provisioner';
import { VolumeReporter } from './reporter';
import { VolumeRetention } from './retention';
import { claimKeys, VolumeCache } from './volume-cache';

const KEY = 'all';

/**
 * Reconciles all replicated volumes in one pass, because they share the pools and the labels of nodes. It watches nothing else until a
 * server with a pool has created the CSIDriver.
 */
@KeyReconciler({ name: 'replicated_volumes', workers: 1 })
export class ReplicatedReconciler implements KeyReconciler {
  private active: TemporaryWatches | undefined;

  constructor(
    private readonly cache: VolumeCache,
    private readonly provisioner: ReplicatedProvisioner,
    private readonly retention: VolumeRetention,
    private readonly placer: VolumePlacer,
    private readonly reporter: VolumeReporter,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectLister(resources.csiDrivers) private readonly drivers: Lister<CSIDriver>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectLister(resources.persistentVolumes) private readonly persistentVolumes: Lister<PersistentVolume>,
    @InjectWatches() private readonly watches: Watches,
  ) {
    watches.mapped(resources.csiDrivers, ({ metadata }) => (metadata.name === replicated.driver ? [KEY] : []));
  }

  lead(signal: AbortSignal): void {
    this.placer.leadingSince = this.clock.monotonic();
    signal.addEventListener('abort', () => void this.deactivate(), { once: true });
  }

  async reconcile(): Promise<ReconcileResult | void> {
    const { cache, provisioner, placer } = this;
    if (this.drivers.get('', replicated.driver) === undefined) return this.deactivate();
    if (this.active === undefined) await this.activate();
    const claims = cache.unboundClaims();
    await this.each(claims, (claim) => provisioner.reserve(claim));
    await this.each(cache.groups(), (group) => placer.place(group));
    const labels = placer.wantedLabels();
    await this.each(this.nodes.list(), (node) => placer.label(node, labels.get(node.metadata.name)));
    await this.each(cache.list(), (volume) => placer.deleteDisplacedPods(volume));
    // After the labels, which the scheduler checks when the claim is bound.
    await this.each(claims, (claim) => provisioner.publish(claim));
    await this.each(cache.list(), (volume) => placer.forgetStaleCopies(volume));
    await this.each(cache.list(), (volume) => provisioner.expand(volume));
    await this.each(this.persistentVolumes.list(), (volume) => provisioner.reclaim(volume));
    await this.each([() => this.retention.expire(), () => this.retention.relieve()], (step) => step());
    await this.each(cache.list(), (volume) => this.retention.confirmDeletion(volume));
    await this.each(cache.list(), (volume) => provisioner.finalize(volume));
    await this.each(cache.list(), (volume) => this.reporter.report(volume));
    return { requeueAfterMs: replicated.intervalMs };
  }

  /** A failure holds up no other volume, and no back-off delays a failover. The next pass tries again. */
  private async each<T>(items: readonly T[], step: (item: T) => Promise<void>): Promise<void> {
    for (const item of items) {
      if (this.active === undefined) return;
      await ignoring(step(item), 'Conflict', 'NotFound').catch((error: unknown) =>
        this.logger.warn({ err: error }, 'cannot reconcile a replicated volume'),
      );
    }
  }

  private async activate(): Promise<void> {
    const { watches } = (this.active = this.watches.temporary());
    watches.mapped(resources.nodes, () => [KEY]);
    watches.mapped(resources.persistentVolumes, () => [KEY]);
    watches.mapped(resources.persistentVolumeClaims, () => [KEY]);
    watches.mapped(resources.pods, (pod) => claimKeys(pod).map(() => KEY));
    await this.cache.open(watches, KEY).catch(async (error: unknown) => {
      await this.deactivate();
      throw error;
    });
  }

  private async deactivate(): Promise<void> {
    const { active } = this;
    this.active = undefined;
    this.cache.close();
    await active?.stop();
  }
}
