import { controllerOf, findCondition, isConditionTrue } from '#machinery';
import { type ProblemId, refOf } from '../problem';
import { type ClusterView, nameOf, timeOfEvent } from '../cluster-view';
import { stoppedAnnotation } from '../compose-services';
import { finding, type Finding, fromCondition, quote, type RuleResult } from '../finding';
import { wordsOf } from '../settings';
import { type Of } from '../snapshot';
import { byAge, isKind, type Workload } from '../workloads';

/** A Job that has failed fewer times is still retrying as designed. */
const toleratedFailures = 3;
/** No retry helps against these. */
const lasting: ReadonlySet<ProblemId> = new Set([
  'command-not-found',
  'command-not-executable',
  'image-wrong-platform',
  'arguments-invalid',
  'configuration-invalid',
  'module-missing',
  'interpreter-missing',
  'variable-missing',
  'variable-invalid',
  'variable-unexpanded',
  'read-only-filesystem',
  'file-not-in-volume',
  'script-split',
  'service-port-missing',
  'login-refused',
]);
/** The other containers of a Job may need this long to finish after the first one. */
const sidecarSeconds = 30;
/** A run may take longer than its interval now and then. */
const toleratedSkips = 2;

/** The Jobs of a workload since its last success, without those that were stopped on purpose, which Kubernetes counts as a failure. */
function openJobs({ controllers }: Workload): Of<'Job'>[] {
  const jobs = controllers
    .filter((controller) => isKind(controller, 'Job'))
    .filter(({ metadata }) => metadata?.annotations?.[stoppedAnnotation] === undefined)
    .sort(byAge);
  return jobs.slice(jobs.findLastIndex(({ status }) => isConditionTrue(status, 'Complete')) + 1);
}

function failureOf({ status }: Of<'Job'>) {
  return [findCondition(status, 'Failed'), findCondition(status, 'FailureTarget')].find(
    (each) => each?.status === 'True',
  );
}

/** For a Job or a CronJob: whether a problem of one of its pods is worth reporting. */
export function batchFilter(workload: Workload): (pod: Of<'Pod'>, found: RuleResult) => boolean {
  const jobs = new Map(openJobs(workload).map((job) => [nameOf(job), job]));
  return (pod, { id }) => {
    const job = jobs.get(controllerOf(pod)?.name ?? '');
    if (job === undefined) return workload.controllers.length === 0;
    const failure = failureOf(job);
    if (failure !== undefined) return failure.reason !== 'DeadlineExceeded';
    // These are problems of the pod's node, whichever attempt the pod is.
    if (id === 'node-not-ready' || id === 'pod-stuck') return true;
    const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
    const restarts = Math.max(0, ...statuses.map(({ restartCount }) => restartCount));
    const isAttempt =
      pod.status?.phase === 'Failed' || restarts > 0 || statuses.some(({ state }) => state?.terminated?.exitCode);
    return !isAttempt || lasting.has(id) || (job.status?.failed ?? 0) + restarts > toleratedFailures;
  };
}

export function jobFinding(workload: Workload): Finding | undefined {
  const failed = openJobs(workload).filter(failureOf);
  const job = failed.at(-1);
  if (job === undefined) return undefined;
  const failure = failureOf(job);
  const details = { ...fromCondition(failure), affected: failed.map(refOf), symptomOf: workload.ref };
  if (failure?.reason !== 'DeadlineExceeded')
    return finding('job-failed', workload.ref, { reason: failure?.reason ?? 'Failed' }, details);
  const field = [...workload.specField.slice(0, -2), 'activeDeadlineSeconds'];
  return finding(
    'job-deadline-exceeded',
    workload.ref,
    { seconds: job.spec?.activeDeadlineSeconds ?? 0 },
    { ...details, field },
  );
}

/** Jobs that never end, and CronJobs that start no Jobs. */
export function* batchFindings(view: ClusterView, workload: Workload): Iterable<Finding> {
  const {
    ref,
    pods,
    controllers: [controller],
  } = workload;
  for (const pod of pods) {
    const container = lingeringSidecar(view, pod);
    if (container !== undefined) yield finding('job-sidecar-running', ref, { container }, { affected: [refOf(pod)] });
  }
  if (controller === undefined || !isKind(controller, 'CronJob') || !workload.wantsPods) return;
  const [running] = controller.status?.active ?? [];
  const job = view.find('Job', workload.namespace, running?.name ?? '');
  if (job === undefined || controller.spec?.concurrencyPolicy !== 'Forbid') return;
  if (!hasSkippedRuns(view, controller, job)) return;
  yield finding(
    'cronjob-blocked',
    ref,
    { job: nameOf(job) },
    {
      severity: 'warning',
      field: ['spec', 'concurrencyPolicy'],
      evidence: quote('status', `the Job was created at ${job.metadata?.creationTimestamp}`),
      symptomOf: ref,
    },
  );
}

/** A container that is meant to run forever, in a pod whose work is done. */
function lingeringSidecar(view: ClusterView, { spec, status }: Of<'Pod'>): string | undefined {
  const statuses = status?.containerStatuses ?? [];
  const isDone = statuses.some(
    ({ state }) => state?.terminated?.exitCode === 0 && view.isOlderThan(state.terminated.finishedAt, sidecarSeconds),
  );
  if (!isDone) return undefined;
  const endless = /sidecar|proxy|envoy|fluent|nginx|redis|agent|shipper|while (true|:)|tail -|sleep (inf|\d{4,})|httpd/;
  const running = statuses.filter(({ state }) => state?.running).map(({ name }) => name);
  const containers = (spec?.containers ?? []).filter(({ name }) => running.includes(name));
  const areSidecars = containers.every((each) => endless.test([each.name, each.image, ...wordsOf(each)].join(' ')));
  return areSidecars ? containers[0]?.name : undefined;
}

function hasSkippedRuns(view: ClusterView, cronJob: Of<'CronJob'>, job: Of<'Job'>): boolean {
  const [event] = view.eventsOf(cronJob, 'JobAlreadyActive');
  const isAboutThisJob = event !== undefined && timeOfEvent(event) > (job.metadata?.creationTimestamp ?? '');
  return isAboutThisJob && (event.count ?? 1) >= toleratedSkips;
}
