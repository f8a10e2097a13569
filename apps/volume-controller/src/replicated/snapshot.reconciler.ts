import { type CSIDriver, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  InjectClient,
  InjectLister,
  InjectLogger,
  InjectWatches,
  KeyReconciler,
  type Lister,
  type ReconcileResult,
  type TemporaryWatches,
  type Watches,
} from '#controller';
import { ignoring } from '#machinery';
import { type Logger } from '#telemetry';
import { replicated, volumeSnapshotClasses, volumeSnapshotContents, volumeSnapshots } from '#volumes/replicated';
import { SnapshotBinder } from './snapshot-binder';
import { SnapshotCache } from './snapshot-cache';
import { SnapshotTaker } from './snapshot-taker';
import { PROVISIONER, VolumeCache } from './volume-cache';

/** The keys: a pass over all objects, and a check whether the API exists. */
const [PASS, DISCOVER] = ['pass', 'discover'];
const DISCOVER_MS = 30_000;
const BUSY_MS = 500;

/**
 * Serves the VolumeSnapshot API for replicated volumes. It has its own queue and watches, so that neither many snapshots nor missing CRDs
 * delay a failover. It watches nothing until a server with a pool has created the CSIDriver.
 */
@KeyReconciler({ name: 'volume_snapshots', workers: 1 })
export class SnapshotReconciler implements KeyReconciler {
  private active: TemporaryWatches | undefined;

  constructor(
    private readonly cache: SnapshotCache,
    private readonly volumes: VolumeCache,
    private readonly binder: SnapshotBinder,
    private readonly taker: SnapshotTaker,
    @InjectClient(PROVISIONER) private readonly client: ObjectClient,
    @InjectLogger() private readonly logger: Logger,
    @InjectLister(resources.csiDrivers) private readonly drivers: Lister<CSIDriver>,
    @InjectWatches() private readonly watches: Watches,
  ) {
    watches.mapped(resources.csiDrivers, ({ metadata }) => (metadata.name === replicated.driver ? [DISCOVER] : []));
  }

  lead(signal: AbortSignal): void {
    signal.addEventListener('abort', () => void this.deactivate(), { once: true });
  }

  async reconcile(key: string): Promise<ReconcileResult | void> {
    const { cache, volumes, binder, taker } = this;
    if (this.drivers.get('', replicated.driver) === undefined) return this.deactivate();
    if (key === DISCOVER) return this.discover();
    if (this.active === undefined) return;
    // An empty cache would make each volume look deleted.
    if (!volumes.isOpen) return { requeueAfterMs: BUSY_MS };
    await this.each([binder], () => binder.provideClass());
    await this.each(cache.snapshots(), (snapshot) => binder.sync(snapshot));
    await this.each(cache.ownContents(), (content) => taker.sync(content));
    await this.each(binder.protectedClaims(), (claim) => binder.release(claim));
    const isBusy = cache.ownContents().some(({ status }) => !status?.readyToUse && !status?.error);
    return { requeueAfterMs: isBusy ? BUSY_MS : replicated.intervalMs };
  }

  /** A failure holds up no other snapshot. The next pass tries again. */
  private async each<T>(items: readonly T[], step: (item: T) => Promise<void>): Promise<void> {
    for (const item of items) {
      if (this.active === undefined || !this.volumes.isOpen) return;
      await ignoring(step(item), 'Conflict', 'NotFound').catch((error: unknown) =>
        this.logger.warn({ err: error }, 'cannot reconcile a VolumeSnapshot'),
      );
    }
  }

  /** The CRDs may come later than the CSIDriver, and their owner may delete them. */
  private async discover(): Promise<ReconcileResult> {
    const [contents, ...others] = await Promise.all([
      ignoring(this.client.list(volumeSnapshotContents, { limit: 1 }), 'NotFound'),
      ignoring(this.client.list(volumeSnapshots, { limit: 1 }), 'NotFound'),
      ignoring(this.client.list(volumeSnapshotClasses, { limit: 1 }), 'NotFound'),
    ]);
    if (contents === undefined || others.includes(undefined)) {
      await this.deactivate();
      return { requeueAfterMs: replicated.intervalMs };
    }
    if (this.active === undefined) await this.activate(Number(contents.metadata.resourceVersion));
    return { requeueAfterMs: DISCOVER_MS };
  }

  private async activate(revision: number): Promise<void> {
    this.active = this.watches.temporary();
    const { watches } = this.active;
    watches.handler(volumeSnapshots, { onDelete: ({ metadata }) => this.binder.forget(metadata.uid) });
    await this.cache.open(watches, PASS, revision).catch(async (error: unknown) => {
      await this.deactivate();
      throw error;
    });
    watches.queue.add(PASS);
  }

  private async deactivate(): Promise<void> {
    const { active } = this;
    this.active = undefined;
    this.cache.close();
    await active?.stop();
  }
}
