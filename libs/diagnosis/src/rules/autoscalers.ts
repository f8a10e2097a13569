import { findCondition } from '#machinery';
import { formatRef, refKey, refOf } from '../problem';
import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { type Context, type Finding, fromCondition, problem, type RuleResult } from '../finding';
import { likelyName } from '../near-names';
import { type Of } from '../snapshot';
import { byAge, type Workload } from '../workloads';

type Autoscaler = Of<'HorizontalPodAutoscaler'>;

/** New pods have no metrics for about this long. */
const metricsSeconds = 120;

export function* autoscalerFindings({ view, workloads }: Context): Iterable<Finding> {
  const firstByTarget = new Map<string, string>();
  for (const autoscaler of view.live('HorizontalPodAutoscaler').toSorted(byAge)) {
    const { kind = '', name = '' } = autoscaler.spec?.scaleTargetRef ?? {};
    const target = { kind, name, namespace: namespaceOf(autoscaler) };
    const workload = workloads.of(target);
    const other = firstByTarget.get(refKey(target));
    if (other === undefined) firstByTarget.set(refKey(target), nameOf(autoscaler));
    const found =
      targetProblem(view, autoscaler) ??
      (other === undefined
        ? undefined
        : problem('autoscaler-conflict', { other }, { field: ['spec', 'scaleTargetRef'] })) ??
      (workload && requestProblem(autoscaler, workload)) ??
      metricsProblem(view, autoscaler, workload);
    if (found !== undefined)
      yield { severity: 'warning', ...found, object: refOf(autoscaler), affected: workload ? [workload.ref] : [] };
  }
}

function targetProblem(view: ClusterView, autoscaler: Autoscaler): RuleResult | undefined {
  const { kind = '', name = '' } = autoscaler.spec?.scaleTargetRef ?? {};
  const namespace = namespaceOf(autoscaler);
  const able = findCondition(autoscaler.status, 'AbleToScale');
  const details = {
    field: ['spec', 'scaleTargetRef', 'name'],
    ...(able?.status === 'False' ? fromCondition(able) : {}),
  };
  if ((kind === 'Deployment' || kind === 'StatefulSet') && view.knows(kind, namespace)) {
    if (!view.isMissing(kind, namespace, name)) return undefined;
    return problem(
      'autoscaler-target-missing',
      { kind, name },
      { ...details, suggestion: likelyName(name, view.names(kind, namespace)) },
    );
  }
  return able?.reason === 'FailedGetScale' ? problem('autoscaler-target-missing', { kind, name }, details) : undefined;
}

function requestProblem({ spec: autoscaler }: Autoscaler, workload: Workload): RuleResult | undefined {
  // A pod has the defaults of a LimitRange, which its template lacks.
  const spec = workload.pods.toSorted(byAge).at(-1)?.spec;
  for (const [index, { resource, containerResource }] of (autoscaler?.metrics ?? []).entries()) {
    const metric = resource ?? containerResource;
    if (metric?.target.type !== 'Utilization' || spec?.resources?.requests?.[metric.name] !== undefined) continue;
    const measured = spec?.containers.filter(
      ({ name }) => containerResource === undefined || containerResource.container === name,
    );
    const container = measured?.find(({ resources }) => resources?.requests?.[metric.name] === undefined);
    if (container === undefined) continue;
    const params = { container: container.name, resource: metric.name, workload: formatRef(workload.ref) };
    return problem('autoscaler-without-requests', params, { field: ['spec', 'metrics', index] });
  }
  return undefined;
}

function metricsProblem(
  view: ClusterView,
  { status }: Autoscaler,
  workload: Workload | undefined,
): RuleResult | undefined {
  const active = findCondition(status, 'ScalingActive');
  if (active?.status !== 'False' || !active.reason?.startsWith('FailedGet')) return undefined;
  if (!view.isOlderThan(active.lastTransitionTime, metricsSeconds)) return undefined;
  return problem(
    'autoscaler-without-metrics',
    {},
    { ...fromCondition(active), field: ['spec', 'metrics'], symptomOf: workload?.ref },
  );
}
