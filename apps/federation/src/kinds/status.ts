import { type Job, type JobCondition, type JobStatus } from '#api';
import { type Condition, type DeepReadonly, type KubernetesObject } from '#machinery';

type Status = Readonly<Record<string, unknown>>;
type WithStatus<S> = DeepReadonly<KubernetesObject> & { readonly status?: DeepReadonly<S> };

/** The copies of a template, as their clusters have just returned them. */
export interface Copies<S> {
  readonly template: WithStatus<S>;
  /** By the name of the cluster. */
  readonly copies: ReadonlyMap<string, WithStatus<S>>;
  /** Whether every cluster that should have a copy is among them. */
  readonly isComplete: boolean;
}

/** Computes the fields of a template's status that come from its copies. */
export type Aggregator<S = never> = (input: Copies<S>) => Status;

function statusesOf<S>({ copies }: Copies<S>): readonly DeepReadonly<S>[] {
  return [...copies.keys()].sort().flatMap((name) => (copies.get(name)?.status ?? []) as DeepReadonly<S>);
}

export function sums(...names: readonly string[]): (input: Copies<Status>) => Record<string, number> {
  return (input) => {
    const total = (name: string): number => statusesOf(input).reduce((sum, one) => sum + Number(one[name] ?? 0), 0);
    return Object.fromEntries(names.map((name) => [name, total(name)]));
  };
}

/** Whether the status of a copy describes its current spec. */
export function isObserved({ metadata, status }: WithStatus<{ observedGeneration?: number }>): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);
}

/** Clients that wait for a rollout trust the counters when `observedGeneration` has reached the template's generation. */
export const observedGeneration: Aggregator<{ observedGeneration?: number }> = ({ template, copies, isComplete }) =>
  isComplete && [...copies.values()].every(isObserved) ? { observedGeneration: template.metadata?.generation } : {};

/** Each condition, from the copy where it is furthest from success. `kubectl wait` and `helm install --wait` read them. */
export const worstConditions: Aggregator<{ conditions?: Condition[] }> = (input) => {
  const statuses = statusesOf(input);
  const all = statuses.flatMap(({ conditions = [] }) => conditions);
  const conditions = [...new Set(all.map(({ type }) => type))].flatMap((type) => {
    const found = all.filter((condition) => condition.type === type);
    const isFailure = type === 'ReplicaFailure';
    const failing = found.find(({ status }) => (status === 'True') === isFailure);
    const isUnfinished = ({ reason }: Condition): boolean =>
      type === 'Progressing' && reason !== 'NewReplicaSetAvailable';
    const isEverywhere = input.isComplete && found.length === input.copies.size;
    const chosen = failing ?? found.find(isUnfinished) ?? (isEverywhere ? found[0] : undefined);
    // It counts the generations of the copy.
    return chosen === undefined ? [] : [{ ...chosen, observedGeneration: undefined }];
  });
  return { conditions };
};

/** The first of these phases that a copy has. A missing copy counts as `Pending`. */
export function worstPhase(...order: readonly string[]): Aggregator<{ phase?: string }> {
  return (input) => {
    const phases = statusesOf(input).map(({ phase }) => phase);
    if (!input.isComplete || phases.length < input.copies.size) phases.push('Pending');
    return { phase: order.find((phase) => phases.includes(phase)) ?? 'Pending' };
  };
}

/** Fields that cannot be added up, from the first cluster. */
export function first(...names: readonly string[]): Aggregator<Status> {
  return (input) => Object.fromEntries(names.map((name) => [name, statusesOf(input)[0]?.[name]]));
}

export const loadBalancers: Aggregator<{ loadBalancer?: { ingress?: object[] } }> = (input) => {
  const all = statusesOf(input).flatMap(({ loadBalancer }) => loadBalancer?.ingress ?? []);
  return { loadBalancer: { ingress: [...new Map(all.map((one) => [JSON.stringify(one), one])).values()] } };
};

export const cronJobRuns: Aggregator<{ active?: object[]; lastScheduleTime?: string; lastSuccessfulTime?: string }> = (
  input,
) => {
  const statuses = statusesOf(input);
  return {
    active: statuses.flatMap(({ active = [] }) => active),
    lastScheduleTime: sorted(statuses.map(({ lastScheduleTime }) => lastScheduleTime)).at(-1),
    lastSuccessfulTime: sorted(statuses.map(({ lastSuccessfulTime }) => lastSuccessfulTime)).at(-1),
  };
};

/** The condition that has ended a Job, if any. */
export function jobEnd({ status }: Pick<DeepReadonly<Job>, 'status'>): DeepReadonly<JobCondition> | undefined {
  return status?.conditions?.find(
    ({ type, status: is }) => (type === 'Complete' || type === 'Failed') && is === 'True',
  );
}

/** A Job ends when all of its copies have. The result obeys the API's validation, which lets no counter decrease. */
export const jobProgress: Aggregator<JobStatus> = (input) => {
  const old = input.template.status ?? {};
  const statuses = statusesOf(input);
  const { active = 0, ready = 0, succeeded = 0, failed = 0 } = sums('active', 'ready', 'succeeded', 'failed')(input);
  const progress = {
    active,
    ready: Math.min(ready, active),
    succeeded: Math.max(succeeded, old.succeeded ?? 0),
    failed: Math.max(failed, old.failed ?? 0),
    startTime: old.startTime ?? sorted(statuses.map(({ startTime }) => startTime))[0],
  };
  const ends = [...input.copies].flatMap(([cluster, copy]) => {
    const end = jobEnd(copy);
    return end === undefined ? [] : [{ ...end, message: `cluster ${cluster}: ${end.message ?? end.type}` }];
  });
  const latest = ends.find(({ lastTransitionTime: time }) =>
    ends.every((one) => (one.lastTransitionTime ?? '') <= (time ?? '')),
  );
  if (!input.isComplete || ends.length < input.copies.size || latest === undefined) return progress;
  const failure = ends.find(({ type }) => type === 'Failed');
  const end = { ...(failure ?? latest), lastTransitionTime: latest.lastTransitionTime };
  const completionTime = sorted([progress.startTime, ...statuses.map((one) => one.completionTime)]).at(-1);
  return {
    ...progress,
    active: 0,
    ready: 0,
    conditions: [{ ...end, type: failure === undefined ? 'SuccessCriteriaMet' : 'FailureTarget' }, end],
    ...(failure === undefined ? { completionTime } : {}),
  };
};

/** The API writes times in UTC, so their order is the order of the texts. */
function sorted(times: readonly (string | undefined)[]): readonly string[] {
  return times.filter((time) => time !== undefined).sort();
}
