// What the workloads of a Compose project say about its services: which are stopped, and which need each other.
import { isConditionTrue } from '#machinery';
import { hasStaleStatus, isPodActive } from '#pods';
import { type Context, contextOf, type Finding, finding, quote } from './finding';
import { type Problem } from './problem';
import { toCause } from './root-causes';
import { type Snapshot } from './snapshot';
import { isKind, type Workload } from './workloads';

const projectLabel = 'compose.nestor.dev/project';
const serviceLabel = 'compose.nestor.dev/service';
/** On pods that are no replicas of their service, such as port forwarders. */
const roleLabel = 'compose.nestor.dev/role';
/** On a pod that runs with the settings of a service, instead of `serviceLabel`. */
const oneOffLabel = 'compose.nestor.dev/one-off-of';
const dependsOnAnnotation = 'compose.nestor.dev/depends-on';
/** `nestor compose stop`, `kill` and `cancel` set it. */
export const stoppedAnnotation = 'compose.nestor.dev/stopped';
/** On a Job of a release that has failed or was rolled back. */
const withdrawnAnnotation = 'compose.nestor.dev/withdrawn';
const QUOTED_LINES = 5;

function isService({ labels }: Workload): boolean {
  return projectLabel in labels && serviceLabel in labels && !(roleLabel in labels);
}

function annotationsOf({ controllers: [controller] }: Workload): Readonly<Record<string, string>> {
  return controller?.metadata?.annotations ?? {};
}

/** Whether the workload is a service that would run if nobody had stopped it. */
export function isStoppedService(workload: Workload): boolean {
  const [controller] = workload.controllers;
  const annotations = annotationsOf(workload);
  if (controller === undefined || controller.metadata?.deletionTimestamp !== undefined) return false;
  const hasCompleted = isKind(controller, 'Job') && isConditionTrue(controller.status, 'Complete');
  const isOver = hasCompleted || withdrawnAnnotation in annotations;
  const isSuspended = isKind(controller, 'CronJob') && controller.spec?.suspend === true;
  return isService(workload) && (stoppedAnnotation in annotations || isSuspended) && !isOver;
}

/** `stop` takes the pods from their controller, so each is then a workload of its own. */
function isSameService(a: Workload, b: Workload): boolean {
  return [projectLabel, serviceLabel].every((label) => a.labels[label] === b.labels[label]);
}

/** The stopped services, without those that a hook holds up, or whose stop a silent node has not confirmed. */
function listStoppedServices(context: Context): Workload[] {
  const mayStillRun = (service: Workload): boolean =>
    context.workloads
      .within(service.namespace)
      .some((one) => isSameService(one, service) && one.pods.some((pod) => isPodActive(pod) && hasStaleStatus(pod)));
  return context.workloads.all.filter(
    (one) => isStoppedService(one) && !isHeldByHook(context, one) && !mayStillRun(one),
  );
}

/** The services of the same project that are not stopped, and have a pod. */
function runningSiblingsOf({ workloads }: Context, workload: Workload): Workload[] {
  return workloads
    .within(workload.namespace)
    .filter((other) => other.labels[projectLabel] === workload.labels[projectLabel] && !isSameService(other, workload))
    .filter((other) => isService(other) && !isStoppedService(other) && other.pods.some(isPodActive));
}

/** The running services that name this one in `depends_on`. */
export function runningDependentsOf(context: Context, workload: Workload): Workload[] {
  if (!isService(workload)) return [];
  return runningSiblingsOf(context, workload).filter((other) =>
    annotationsOf(other)
      [dependsOnAnnotation]?.split(',')
      .includes(workload.labels[serviceLabel] ?? ''),
  );
}

/** The services that are stopped while others of their project run. */
export function* stoppedServiceFindings(context: Context): Iterable<Finding> {
  for (const workload of listStoppedServices(context)) {
    if (runningSiblingsOf(context, workload).length === 0) continue;
    const { ref, labels, namespace } = workload;
    const dependents = runningDependentsOf(context, workload);
    const params = { service: labels[serviceLabel] ?? '', project: labels[projectLabel] ?? '', namespace };
    yield finding('compose-service-stopped', ref, params, {
      severity: dependents.length > 0 ? 'critical' : 'warning',
      evidence: quote('spec', ...dependents.map((one) => `${one.labels[serviceLabel]} depends on ${params.service}`)),
      affected: dependents.map((one) => one.ref),
    });
  }
}

/** Whether the workload is the pod in which the `pre_start` hooks of a service run. */
function isHook({ labels }: Workload): boolean {
  return labels[roleLabel] === 'pre-start';
}

function isHookOf(hook: Workload, service: Workload): boolean {
  const isSameProject = hook.labels[projectLabel] === service.labels[projectLabel];
  return (
    isHook(hook) && isService(service) && isSameProject && hook.labels[oneOffLabel] === service.labels[serviceLabel]
  );
}

/** Whether the service's `pre_start` runs or has failed. */
function isHeldByHook({ workloads }: Context, service: Workload): boolean {
  return workloads
    .within(service.namespace)
    .some((one) => isHookOf(one, service) && one.pods.some(({ status }) => status?.phase !== 'Succeeded'));
}

/** Undefined unless the workload is a pod of `pre_start` hooks, and one of them has exited with an error. */
export function failedHookFinding(context: Context, hook: Workload): Finding | undefined {
  const { status } = (isHook(hook) && hook.pods[0]) || {};
  const failed = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].find(
    ({ state }) => state?.terminated?.exitCode,
  );
  if (failed === undefined) return undefined;
  const { exitCode = 1, message, finishedAt } = failed.state?.terminated ?? {};
  const services = context.workloads.within(hook.namespace).filter((one) => isHookOf(hook, one));
  const affected = [...services, ...services.flatMap((one) => runningDependentsOf(context, one))];
  const params = { service: hook.labels[oneOffLabel] ?? '', container: failed.name, exitCode };
  return finding('pre-start-failed', hook.ref, params, {
    severity: services.some(({ pods }) => pods.some(isPodActive)) ? 'warning' : 'critical',
    evidence: quote('log', ...(message?.trim().split('\n').slice(-QUOTED_LINES) ?? [])),
    since: finishedAt,
    affected: affected.map(({ ref }) => ref),
  });
}

/** One note for each project that is stopped as a whole. Nothing suffers from that, so `diagnose` leaves it out. */
export function findStoppedProjects(snapshot: Snapshot): Problem[] {
  const context = contextOf(snapshot);
  const stopped = listStoppedServices(context).filter((one) => runningSiblingsOf(context, one).length === 0);
  const projects = Map.groupBy(stopped, ({ namespace, labels }) => `${namespace}/${labels[projectLabel]}`);
  return [...projects].map(([key, services]) => {
    const [namespace = '', project = ''] = key.split('/');
    const ref = { apiVersion: 'v1', kind: 'Namespace', name: namespace };
    const details = { severity: 'warning', affected: services.map((one) => one.ref) } as const;
    return toCause(finding('compose-project-stopped', ref, { project }, details));
  });
}
