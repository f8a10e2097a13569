import { type V2HorizontalPodAutoscaler, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectClock,
  type ReconcileResult,
  InjectLogger,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  Reconciler,
  type Watches,
  deepEqualSemantic,
  writeStatus,
} from '#controller';
import { type Clock, type Stored, errorMessage, keyOf, objectKey, parseKey } from '#machinery';
import { type Logger, type Registry } from '#telemetry';
import { UsageService } from '../usage/usage.service';
import { AutoscalerStatus } from './autoscaler-status';
import { Autoscaling } from './autoscaling';
import { Discovery } from './discovery';
import { HorizontalMetrics } from './horizontal-metrics';
import { MetricEvaluator } from './metric-evaluator';
import { MetricsApi } from './metrics-api';
import { OwnUsage } from './own-usage';
import { ReplicaProposals } from './replica-proposals';
import { ScaleTargets } from './scale-targets';
import { SelectedPods } from './selected-pods';
import { SelectorOwners } from './selector-owners';

type AutoscalerView = Stored<V2HorizontalPodAutoscaler>;

/** Upstream's `--horizontal-pod-autoscaler-sync-period`. */
const syncPeriodMs = 15_000;

/** Runs each HorizontalPodAutoscaler once in a sync period, whether it has changed or not. */
@Reconciler({ for: resources.horizontalPodAutoscalers, hasOwnWatch: true, workers: 5 })
export class HorizontalReconciler implements Reconciler<V2HorizontalPodAutoscaler> {
  private readonly metrics: HorizontalMetrics;
  private readonly owners = new SelectorOwners();
  private readonly autoscaling: Autoscaling;

  constructor(
    private readonly usage: UsageService,
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('horizontal-pod-autoscaler') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    const add = (autoscaler: AutoscalerView): void => watches.queue.addAfter(keyOf(autoscaler), syncPeriodMs);
    const { lister: autoscalers } = watches.handler(resources.horizontalPodAutoscalers, {
      onAdd: add,
      onUpdate: add,
      // Its history remains until the next pass, in case it is only replaced.
      onDelete: (autoscaler) => this.owners.delete(keyOf(autoscaler)),
    });
    this.metrics = new HorizontalMetrics(registry, () => autoscalers.list().length);
    const { metrics, owners } = this;
    const pods = new SelectedPods(watches.handler(resources.pods, {}));
    const discovery = new Discovery(client, clock);
    const api = new MetricsApi(client, discovery);
    const apiServices = watches.handler(resources.apiServices, {}).lister;
    const evaluator = new MetricEvaluator(new OwnUsage(this.usage, pods, apiServices, api), api);
    const proposals = new ReplicaProposals({ clock, recorder, metrics, pods, owners, evaluator });
    this.autoscaling = new Autoscaling(clock, recorder, new ScaleTargets(client, discovery), proposals);
  }

  lead(): void {
    this.autoscaling.forget();
    this.owners.clear();
  }

  async reconcile(autoscaler: Stored<V2HorizontalPodAutoscaler>): Promise<ReconcileResult | void> {
    const key = keyOf(autoscaler);
    const { namespace, name } = objectKey(autoscaler);
    const { clock, logger } = this;
    const started = clock.monotonic();
    const status = new AutoscalerStatus(autoscaler.status, clock.now());
    const { action, failure } = await this.autoscaling.run(autoscaler, status);
    const next = status.build();
    const error = (await this.write(autoscaler, next)) ?? failure;
    if (failure === undefined) this.metrics.desired(namespace, name, next.desiredReplicas);
    this.metrics.reconciled(action, error === undefined ? 'none' : 'internal', clock.monotonic() - started);
    // Not a warning, since conditions and events report it to those who can change it.
    if (error !== undefined) logger.debug({ key, err: error }, 'autoscaling failed');
    return { requeueAfterMs: syncPeriodMs };
  }

  gone(key: string): void {
    const { namespace, name } = parseKey(key);
    this.autoscaling.forget(key);
    this.metrics.forget(namespace, name);
  }

  /** @returns the error, if there is one */
  private async write(autoscaler: AutoscalerView, status: AutoscalerView['status'] & object): Promise<unknown> {
    if (deepEqualSemantic(autoscaler.status, status)) return undefined;
    try {
      await writeStatus(this.client, resources.horizontalPodAutoscalers, autoscaler, status);
      return undefined;
    } catch (error) {
      this.recorder.event(autoscaler, 'Warning', 'FailedUpdateStatus', errorMessage(error));
      return error;
    }
  }
}
