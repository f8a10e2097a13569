import type * as api from '#api';
import { type Block, type Describe, link } from './model';
import { selectedPods } from './network';
import { type Words } from './words';

interface Strategy {
  type?: string;
  rollingUpdate?: { maxSurge?: string | number; maxUnavailable?: string | number; partition?: number };
}

const timeText = (time: string | undefined) => time && new Date(time).toLocaleString();

function rollout({ type, rollingUpdate = {} }: Strategy = {}, t: Words): Block {
  return {
    title: t.rollout,
    facts: [
      [t.strategy, type],
      [t.maxSurge, rollingUpdate.maxSurge],
      [t.maxUnavailable, rollingUpdate.maxUnavailable],
      [t.partition, rollingUpdate.partition],
    ],
  };
}

export const deployment: Describe<api.Deployment> = ({ spec }, t) => [rollout(spec?.strategy, t)];

export const daemonSet: Describe<api.DaemonSet> = ({ spec }, t) => [rollout(spec?.updateStrategy, t)];

export const statefulSet: Describe<api.StatefulSet> = ({ spec }, t) => [
  rollout(spec?.updateStrategy, t),
  {
    title: t.claimTemplates,
    columns: [t.name, t.requested, t.accessModes, t.storageClass],
    rows: spec?.volumeClaimTemplates?.map(({ metadata, spec: claim }) => [
      metadata?.name,
      claim?.resources?.requests?.storage,
      claim?.accessModes,
      link('storageclasses.storage.k8s.io', undefined, claim?.storageClassName),
    ]),
  },
];

export const job: Describe<api.Job> = ({ spec, status = {} }, t) => [
  {
    title: t.execution,
    facts: [
      [t.succeeded, status.succeeded ?? 0],
      [t.failed, status.failed ?? 0],
      [t.parallelism, spec?.parallelism],
      [t.backoffLimit, spec?.backoffLimit],
      [t.deadline, spec?.activeDeadlineSeconds],
      [t.started, timeText(status.startTime)],
      [t.finished, timeText(status.completionTime)],
    ],
  },
];

export const cronJob: Describe<api.CronJob> = ({ metadata, spec, status }, t) => [
  {
    title: t.execution,
    facts: [
      [t.concurrency, spec?.concurrencyPolicy],
      [t.deadline, spec?.startingDeadlineSeconds],
      [t.lastSuccess, timeText(status?.lastSuccessfulTime)],
      [t.activeJobs, status?.active?.map(({ name }) => link('jobs.batch', metadata?.namespace, name))],
      [t.keptSuccesses, spec?.successfulJobsHistoryLimit],
      [t.keptFailures, spec?.failedJobsHistoryLimit],
    ],
  },
];

type Metric = api.V2MetricSpec | api.V2MetricStatus;

const sourceOf = (metric: Metric) =>
  metric.resource ?? metric.containerResource ?? metric.pods ?? metric.object ?? metric.external;

function metricName(metric: Metric): string {
  const source = sourceOf(metric);
  if (!source) return metric.type;
  if ('metric' in source) return source.metric.name;
  const container = metric.containerResource?.container;
  return container ? `${container}/${source.name}` : source.name;
}

/** The target of a metric's spec, or the current value of its status. */
function metricValue(metric: Metric | undefined): string | undefined {
  const source = metric && sourceOf(metric);
  if (!source) return undefined;
  const { averageUtilization, averageValue, value } = 'target' in source ? source.target : source.current;
  return averageUtilization === undefined ? (averageValue ?? value) : `${averageUtilization} %`;
}

const scalable: Partial<Record<string, string>> = {
  Deployment: 'deployments.apps',
  StatefulSet: 'statefulsets.apps',
  ReplicaSet: 'replicasets.apps',
  ReplicationController: 'replicationcontrollers',
};

export const autoscaler: Describe<api.V2HorizontalPodAutoscaler> = (object, t) => {
  const { kind = '', name } = object.spec?.scaleTargetRef ?? {};
  const resource = scalable[kind];
  const target = resource ? link(resource, object.metadata?.namespace, name) : `${kind}/${name}`;
  return [{ title: t.scaling, ...scaling(object, [[t.appliesTo, target]], t) }];
};

/** An autoscaler's card on the page of the workload that it scales. */
export function workloadAutoscaler(object: api.V2HorizontalPodAutoscaler, t: Words): Block {
  const { metadata, spec, status } = object;
  const obstacle = status?.conditions?.find(
    (condition) => ['AbleToScale', 'ScalingActive'].includes(condition.type) && condition.status === 'False',
  );
  const facts = [
    [t.name, link('horizontalpodautoscalers.autoscaling', metadata?.namespace, metadata?.name)],
    [t.replicaLimits, `${spec?.minReplicas ?? 1}–${spec?.maxReplicas}`],
    [t.inactive, obstacle?.message],
  ] as const;
  return { title: t.autoscaler, ...scaling(object, facts, t) };
}

function scaling(
  { spec, status }: api.V2HorizontalPodAutoscaler,
  facts: NonNullable<Block['facts']>,
  t: Words,
): Omit<Block, 'title'> {
  // Until the autoscaler has computed a number, its status has 0.
  const isDecided = Boolean(status?.desiredReplicas) || spec?.minReplicas === 0;
  const currentOf = (metric: Metric) => status?.currentMetrics?.find((each) => metricName(each) === metricName(metric));
  return {
    facts: [
      ...facts,
      [t.desired, isDecided ? status?.desiredReplicas : t.unknown],
      [t.lastScaled, timeText(status?.lastScaleTime)],
    ],
    columns: [t.metric, t.current, t.target],
    rows: spec?.metrics?.map((metric) => [
      metricName(metric),
      metricValue(currentOf(metric)) ?? t.unknown,
      metricValue(metric),
    ]),
  };
}

export const disruptionBudget: Describe<api.PodDisruptionBudget> = ({ spec, status }, t) => [
  {
    title: t.budget,
    facts: [
      [t.appliesTo, spec?.selector && selectedPods(spec.selector, t)],
      [t.healthy, status?.currentHealthy],
      [t.neededHealthy, status?.desiredHealthy],
    ],
  },
];
