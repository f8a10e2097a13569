import { findCondition } from '#machinery';
import { type ClusterView, timeOfEvent } from '../cluster-view';
import { finding, type Finding, problem, quote, type RuleResult } from '../finding';
import { type AnyObject, type Of } from '../snapshot';
import { isJobFinished, type Workload } from '../workloads';
import { referenceInMessage } from './references';
import { webhookConfigurationOf } from './extensions';

/** Why a controller could not create a pod that it still lacks. */
function rejectionOf(view: ClusterView, controller: AnyObject, { pods }: Workload): string | undefined {
  if (controller.kind === 'Deployment' || controller.kind === 'ReplicaSet') {
    const { spec, status } = controller as Of<'ReplicaSet'>;
    const failure = findCondition(status, 'ReplicaFailure');
    return failure?.status === 'True' && spec?.replicas !== 0 ? failure.message : undefined;
  }
  const [event] = view.eventsOf(controller, 'FailedCreate');
  if (event === undefined || !lacksPods(controller, pods.length)) return undefined;
  const rejectedAt = Date.parse(timeOfEvent(event));
  return pods.some(({ metadata }) => Date.parse(metadata?.creationTimestamp ?? '') > rejectedAt)
    ? undefined
    : event.message;
}

function lacksPods(controller: AnyObject, count: number): boolean {
  switch (controller.kind) {
    case 'StatefulSet':
      return count < ((controller as Of<'StatefulSet'>).spec?.replicas ?? 1);
    case 'DaemonSet':
      return count < ((controller as Of<'DaemonSet'>).status?.desiredNumberScheduled ?? 0) || count === 0;
    case 'Job':
      return !isJobFinished(controller) && !(controller as Of<'Job'>).status?.active;
    default:
      return count === 0;
  }
}

function explainRejection(message: string, { namespace, specField }: Workload): RuleResult {
  const resources = { field: [...specField, 'containers', 0, 'resources'] };
  const [, quota, requested = ''] = /exceeded quota: ([^,]+), requested: (\S+?),? used/.exec(message) ?? [];
  if (quota !== undefined) return problem('quota-exceeded', { quota, requested }, resources);
  const [, strictQuota, required = ''] = /failed quota: ([^:]+): must specify (.*)/.exec(message) ?? [];
  if (strictQuota !== undefined)
    return problem('quota-needs-resources', { quota: strictQuota, resources: required }, resources);
  if (/(maximum|minimum) \S+ usage per|limit to request ratio per/.test(message)) {
    return problem('limit-range-violated', { namespace }, resources);
  }
  // The API server has accepted the template, so this limit was added to the pod during admission.
  const [, resource, limit = ''] = /must be less than or equal to (\S+) limit of ([\w.]+)/.exec(message) ?? [];
  if (resource !== undefined) return problem('default-limit-too-low', { resource, limit, namespace }, resources);
  const level = /violates PodSecurity "([^"]+)"/.exec(message)?.[1];
  if (level !== undefined)
    return problem('pod-security-violated', { level }, { field: [...specField, 'containers', 0, 'securityContext'] });
  const webhook = /admission webhook "([^"]+)" denied/.exec(message)?.[1];
  if (webhook !== undefined) return problem('webhook-denied', { webhook });
  const policy = /ValidatingAdmissionPolicy '([^']+)'/.exec(message)?.[1];
  return policy === undefined ? problem('pods-rejected', {}) : problem('admission-policy-denied', { policy });
}

/** Why the API server rejects the pods of a workload. */
export function admissionFinding(view: ClusterView, workload: Workload): Finding | undefined {
  const message = workload.controllers.map((controller) => rejectionOf(view, controller, workload)).find(Boolean);
  if (message === undefined || /being terminated|already exists/.test(message)) return undefined;
  const evidence = quote('event', message);
  const webhook = /failed calling webhook "([^"]+)"/.exec(message)?.[1];
  if (webhook !== undefined) {
    const { object = workload.ref, service } = webhookConfigurationOf(view, webhook) ?? {};
    return finding(
      'webhook-unavailable',
      object,
      { webhook },
      { evidence, affected: [workload.ref], symptomOf: service },
    );
  }
  const explained = referenceInMessage(view, workload, message) ?? explainRejection(message, workload);
  if (explained === 'resolved') return undefined;
  const isQuotaKnown = !/status unknown for quota/.test(message);
  return isQuotaKnown ? { ...explained, object: workload.ref, evidence } : undefined;
}
