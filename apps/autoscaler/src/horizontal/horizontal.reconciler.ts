import { type V2HorizontalPodAutoscaler, resources } from '#api';
import {
  type ControllerDependencies,
  type EventRecorder,
  InjectDependencies,
  type Informer,
  type ReconcileResult,
  Reconciler,
  type Watches,
  deepEqualSemantic,
  writeStatus,
} from '#controller';
import { type DeepReadonly, errorMessage, keyOf, parseKey } from '#machinery';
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

type AutoscalerView = DeepReadonly<V2HorizontalPodAutoscaler>;

/** Upstream's `--horizontal-pod-autoscaler-sync-period`. */
const syncPeriodMs = 15_000;

/** Runs each HorizontalPodAutoscaler once in a sync period, whether it has changed or not. */
@Reconciler({ name: 'horizontalpodautoscaler', workers: 5 })
export class HorizontalReconciler implements Reconciler {
  private readonly recorder: EventRecorder;
  private readonly metrics: HorizontalMetrics;
  private readonly owners = new SelectorOwners();
  private autoscalers!: Informer<V2HorizontalPodAutoscaler>;
  private autoscaling!: Autoscaling;

  constructor(
    @InjectDependencies() private readonly deps: ControllerDependencies,
    private readonly usage: UsageService,
  ) {
    this.recorder = deps.recorder('horizontal-pod-autoscaler');
    this.metrics = new HorizontalMetrics(deps.metrics, () => this.autoscalers.lister.list().length);
  }

  watch(watches: Watches): void {
    const { recorder, metrics, owners } = this;
    const { client, clock } = this.deps;
    const add = (autoscaler: AutoscalerView): void => watches.queue.addAfter(keyOf(autoscaler), syncPeriodMs);
    this.autoscalers = watches.handler(resources.horizontalPodAutoscalers, {
      onAdd: add,
      onUpdate: add,
      // Its history remains until the next pass, in case it is only replaced.
      onDelete: (autoscaler) => owners.delete(keyOf(autoscaler)),
    });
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

  async reconcile(key: string): Promise<ReconcileResult | void> {
    const { namespace, name } = parseKey(key);
    const autoscaler = this.autoscalers.lister.get(namespace, name);
    if (autoscaler === undefined) {
      this.autoscaling.forget(key);
      this.metrics.forget(namespace, name);
      return;
    }
    const { clock, logger } = this.deps;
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

  /** @returns the error, if there is one */
  private async write(autoscaler: AutoscalerView, status: AutoscalerView['status'] & object): Promise<unknown> {
    if (deepEqualSemantic(autoscaler.status, status)) return undefined;
    try {
      await writeStatus(this.deps.client, resources.horizontalPodAutoscalers, autoscaler, status);
      return undefined;
    } catch (error) {
      this.recorder.event(autoscaler, 'Warning', 'FailedUpdateStatus', errorMessage(error));
      return error;
    }
  }
}
