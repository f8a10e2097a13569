import {
  type V2ContainerResourceMetricSource,
  type V2ExternalMetricSource,
  type V2MetricSpec,
  type V2MetricStatus,
  type V2MetricTarget,
  type V2MetricValueStatus,
  type V2ObjectMetricSource,
  type V2PodsMetricSource,
} from '#api';
import {
  type DeepReadonly,
  goSelector,
  type LabelMatcher,
  errorMessage,
  formatQuantity,
  milliValue,
  parseQuantity,
  quantityOf,
} from '#machinery';
import { withPrefix } from './error-messages';
import { type MetricsApi } from './metrics-api';
import { type ResourceMetricSource } from './pod-metrics';
import {
  type TargetState,
  replicasForAverage,
  replicasForShare,
  replicasForUtilization,
  replicasForValue,
} from './replica-count';

export interface TargetPods extends TargetState {
  readonly namespace: string;
  readonly selector: LabelMatcher;
}

/** What one metric of an autoscaler calls for. */
export interface Evaluation {
  readonly replicas: number;
  /** Describes the metric in events and conditions. */
  readonly name: string;
  readonly status: V2MetricStatus;
}

/** A metric cannot be evaluated. */
export class MetricError extends Error {
  constructor(
    /** Of the event and the condition. */
    readonly reason: string,
    /** The text of the event and the condition. */
    readonly detail: string,
    message: string,
  ) {
    super(message);
  }
}

/** Calculates how many replicas a metric calls for. The texts are upstream's. */
export class MetricEvaluator {
  constructor(
    private readonly usage: ResourceMetricSource,
    private readonly api: MetricsApi,
  ) {}

  /** Rejects with `MetricError`. */
  async evaluate(metric: DeepReadonly<V2MetricSpec>, target: TargetPods): Promise<Evaluation> {
    const { type, resource, containerResource, pods, object, external } = metric;
    if (type === 'Resource' && resource !== undefined) {
      const evaluate = (): Promise<Evaluation> => this.resource(resource, target);
      return failWith('FailedGetResourceMetric', `failed to get ${resource.name} resource metric value: `, evaluate);
    }
    if (type === 'ContainerResource' && containerResource !== undefined) {
      const prefix = `failed to get ${containerResource.container} container metric value: `;
      return failWith('FailedGetContainerResourceMetric', prefix, () => this.resource(containerResource, target));
    }
    if (type === 'Pods' && pods !== undefined) {
      return failWith('FailedGetPodsMetric', 'failed to get pods metric value: ', () => this.pods(pods, target));
    }
    if (type === 'Object' && object !== undefined) {
      const isAverage = object.target.averageValue !== undefined;
      const prefix = `failed to get object metric value: ${isAverage ? `failed to get ${object.metric.name} object metric: ` : ''}`;
      return failWith('FailedGetObjectMetric', prefix, () => this.object(object, target));
    }
    if (type === 'External' && external !== undefined) {
      const { name } = external.metric;
      const isAverage = external.target.averageValue !== undefined;
      const cause = isAverage ? `failed to get ${name} external metric: ` : `failed to get external metric ${name}: `;
      const prefix = `failed to get ${name} external metric value: ${cause}`;
      return failWith('FailedGetExternalMetric', prefix, () => this.external(external, target));
    }
    const text = `unknown metric source type "${type}"`;
    throw new MetricError('InvalidMetricSourceType', text, text);
  }

  private async resource(
    {
      name,
      target,
      container,
    }: DeepReadonly<Omit<V2ContainerResourceMetricSource, 'container'> & { container?: string }>,
    state: TargetPods,
  ): Promise<Evaluation> {
    const { namespace, selector } = state;
    const { averageValue, averageUtilization: percent } = target;
    const evaluate = async (): Promise<{ replicas: number; current: V2MetricValueStatus }> => {
      const metrics = await withPrefix(`unable to get metrics for resource ${name}: `, () =>
        this.usage.podUsage({ resource: name, namespace, selector, container }),
      );
      if (averageValue !== undefined) {
        const { replicas, usage } = replicasForAverage(state, metrics, milli(averageValue), name);
        return { replicas, current: { averageValue: resourceQuantity(name, usage) } };
      }
      const wanted = { percent: percent ?? 0, resource: name, container };
      const { replicas, usage, utilization } = replicasForUtilization(state, metrics, wanted);
      return { replicas, current: { averageUtilization: utilization, averageValue: resourceQuantity(name, usage) } };
    };
    const { replicas, current } = await withPrefix(
      `failed to get ${name} ${averageValue === undefined ? 'utilization' : 'usage'}: `,
      evaluate,
    );
    const kind = container === undefined ? 'resource' : 'container resource';
    return {
      replicas,
      name: averageValue === undefined ? `${name} ${kind} utilization (percentage of request)` : `${name} resource`,
      status:
        container === undefined
          ? { type: 'Resource', resource: { name, current } }
          : { type: 'ContainerResource', containerResource: { name, container, current } },
    };
  }

  private async pods({ metric, target }: DeepReadonly<V2PodsMetricSource>, state: TargetPods): Promise<Evaluation> {
    const metrics = await withPrefix(`unable to get metric ${metric.name}: `, () =>
      this.api.podValues(metric, state.namespace, state.selector),
    );
    const { replicas, usage } = replicasForAverage(state, metrics, milli(target.averageValue));
    const current = { averageValue: quantity(usage) };
    return {
      replicas,
      name: `pods metric ${metric.name}`,
      status: { type: 'Pods', pods: { metric, current } } as V2MetricStatus,
    };
  }

  private async object(
    { metric, target, describedObject }: DeepReadonly<V2ObjectMetricSource>,
    state: TargetPods,
  ): Promise<Evaluation> {
    const { kind, name } = describedObject;
    // The order is upstream's.
    const usage = await withPrefix(`unable to get metric ${metric.name}: ${kind} on ${state.namespace} ${name}/`, () =>
      this.api.objectValue(metric, state.namespace, describedObject),
    );
    const { replicas, current } = evaluateValue(state, usage, target);
    return {
      replicas,
      name: target.averageValue === undefined ? `${kind} metric ${metric.name}` : externalName(metric),
      status: { type: 'Object', object: { describedObject, metric, current } } as V2MetricStatus,
    };
  }

  private async external(
    { metric, target }: DeepReadonly<V2ExternalMetricSource>,
    state: TargetPods,
  ): Promise<Evaluation> {
    const source = `${state.namespace}/${metric.name}/${goSelector(metric.selector)}`;
    const usage = await withPrefix(`unable to get external metric ${source}: `, () =>
      this.api.externalValue(metric, state.namespace),
    );
    const { replicas, current } = evaluateValue(state, usage, target);
    return {
      replicas,
      name: externalName(metric),
      status: { type: 'External', external: { metric, current } } as V2MetricStatus,
    };
  }
}

function evaluateValue(
  state: TargetState,
  value: bigint,
  target: DeepReadonly<V2MetricTarget>,
): { readonly replicas: number; readonly current: V2MetricValueStatus } {
  if (target.averageValue !== undefined) {
    const { replicas, usage } = replicasForShare(state, value, milli(target.averageValue));
    return { replicas, current: { averageValue: quantity(usage) } };
  }
  const { replicas, usage } = replicasForValue(state, value, milli(target.value));
  return { replicas, current: { value: quantity(usage) } };
}

function externalName({ name, selector }: DeepReadonly<V2ExternalMetricSource['metric']>): string {
  return `external metric ${name}(${goSelector(selector)})`;
}

function milli(text = '0'): bigint {
  return milliValue(parseQuantity(text));
}

function quantity(thousandths: bigint): string {
  return formatQuantity(quantityOf(thousandths, -3));
}

function resourceQuantity(resource: string, thousandths: bigint): string {
  return formatQuantity(quantityOf(thousandths, -3, resource === 'memory' ? 'BinarySI' : 'DecimalSI'));
}

async function failWith<T>(reason: string, prefix: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const detail = errorMessage(error);
    throw new MetricError(reason, detail, `${prefix}${detail}`);
  }
}
