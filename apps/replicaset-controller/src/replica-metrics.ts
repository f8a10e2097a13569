import { type Pod } from '#api';
import { staleSyncSkips } from '#controller';
import { type DeepReadonly } from '#machinery';
import { isPodReady } from '#pods';
import { type Histogram, metricsIn, type Registry } from '#telemetry';

type PodView = DeepReadonly<Pod>;

/** Upstream's metrics of the ReplicaSet controller, which ReplicationControllers share. */
export class ReplicaMetrics {
  /** The cache of this resource does not show the controller's own writes yet. */
  readonly skipped: ReturnType<typeof staleSyncSkips>;
  private readonly ageRatio: Histogram;

  constructor(registry: Registry) {
    this.skipped = staleSyncSkips(registry, 'ReplicaSet');
    const name = 'replicaset_controller_sorting_deletion_age_ratio';
    const help = "The ratio of chosen deleted pod's ages to the current youngest pod's age. Should be <2";
    const buckets = [0.25, 0.5, 1, 2, 4, 8];
    this.ageRatio = metricsIn(registry).histogram(name, help, buckets);
  }

  /** Some pods have been chosen for deletion. Only ready ones count. */
  chosen(pods: readonly PodView[], chosen: readonly PodView[], now: number): void {
    if (chosen.length === pods.length) return;
    const ageOf = ({ metadata }: PodView): number => now - Date.parse(metadata?.creationTimestamp ?? '');
    const youngest = Math.min(...pods.filter(isPodReady).map(ageOf));
    if (!(youngest > 0)) return;
    for (const pod of chosen.filter(isPodReady)) this.ageRatio.observe(ageOf(pod) / youngest);
  }
}
