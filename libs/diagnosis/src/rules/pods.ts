import { findCondition, isConditionTrue } from '#machinery';
import { deadlineGraceAnnotation, hasStaleStatus, postStartCondition } from '#pods';
import { supersededMark } from '#volumes';
import { refOf } from '../problem';
import { type ClusterView, timeOfEvent } from '../cluster-view';
import { type Context, fromCondition, problem, quote, type RuleResult } from '../finding';
import { type Of } from '../snapshot';
import { type Workload } from '../workloads';
import { containersInPod } from './container-in-pod';
import { containerProblem } from './containers';
import { referenceInMessage } from './references';
import { schedulingProblem } from './scheduling';
import { stoppedClaimOf } from './storage';

/** Volumes and networks often fail once while a pod starts. */
const retrySeconds = 20;
/** A pod that starts for longer without pulling an image is stuck. */
const startSeconds = 300;
const gateSeconds = 60;

/** The problems of a pod that is not being deleted, by container. The key '' stands for the whole pod. */
export function podProblems(context: Context, workload: Workload, pod: Of<'Pod'>): Map<string, RuleResult> {
  const { view } = context;
  const ofPod = (found: RuleResult | undefined) => new Map(found === undefined ? [] : [['', found]]);
  const { phase, reason } = pod.status ?? {};
  // `nestor compose stop` ends pods by their deadline.
  const isStopped = reason === 'DeadlineExceeded' && pod.metadata?.annotations?.[deadlineGraceAnnotation] !== undefined;
  if (phase === 'Succeeded' || isStopped) return ofPod(undefined);
  if (phase === 'Failed' && reason !== undefined) return ofPod(failedProblem(view, pod));
  if (!pod.spec?.nodeName) return ofPod(schedulingProblem(view, workload, pod));
  const node = view.find('Node', '', pod.spec.nodeName);
  if (phase !== 'Failed' && node !== undefined && !isConditionTrue(node.status, 'Ready')) {
    return ofPod(problem('pod-stuck', { node: pod.spec.nodeName }, { symptomOf: refOf(node), isOnlySymptom: true }));
  }
  // The caller may not read Nodes, or that read has failed.
  if (node === undefined && hasStaleStatus(pod)) {
    const evidence = quote('status', `its node ${pod.spec.nodeName} is not ready`);
    return ofPod(problem('node-not-ready', {}, { evidence }));
  }
  const problems = new Map<string, RuleResult>();
  for (const subject of containersInPod(workload, pod)) {
    const found = containerProblem(context, subject);
    if (found !== undefined) problems.set(subject.container.name, found);
  }
  if (problems.size > 0) return problems;
  const hook = findCondition(pod.status, postStartCondition);
  if (hook?.reason === 'Failed' && phase === 'Running')
    return ofPod(problem('post-start-failed', {}, { severity: 'warning', ...fromCondition(hook) }));
  if (phase === 'Failed') return ofPod(failedProblem(view, pod));
  return ofPod(phase === 'Pending' ? setupProblem(view, workload, pod) : gateProblem(view, pod));
}

function failedProblem(view: ClusterView, pod: Of<'Pod'>): RuleResult {
  const { reason = 'Failed', message = '' } = pod.status ?? {};
  const details = { evidence: quote('status', message) };
  if (reason !== 'Evicted') return problem('pod-failed', { reason }, details);
  if (/ephemeral (local )?storage (usage exceeds|limit)|EmptyDir volume/.test(message))
    return problem('storage-limit-exceeded', {}, details);
  const cause = stoppedClaimOf(view, pod) ?? view.find('Node', '', pod.spec?.nodeName ?? '');
  return problem('pod-evicted', {}, { ...details, symptomOf: cause && refOf(cause) });
}

/** Why the kubelet has not got as far as the containers. */
function setupProblem(view: ClusterView, workload: Workload, pod: Of<'Pod'>): RuleResult | undefined {
  const node = pod.spec?.nodeName ?? '';
  const claim = stoppedClaimOf(view, pod);
  if (claim !== undefined) return problem('mount-fails', { node }, { symptomOf: refOf(claim), isOnlySymptom: true });
  const [backOff] = pod.status?.startTime ? [] : view.eventsOf(pod, 'DiskBackOff');
  if (backOff !== undefined) return problem('pod-fills-disk', {}, { evidence: quote('event', backOff.message) });
  const [event] = view
    .eventsOf(pod, 'FailedMount', 'FailedAttachVolume', 'FailedCreatePodSandBox', 'Pulling', 'Pulled', 'Started')
    .filter(({ message = '' }) => !message.startsWith('Unable to attach or mount volumes'));
  const scheduledAt = findCondition(pod.status, 'PodScheduled')?.lastTransitionTime ?? pod.metadata?.creationTimestamp;
  if (event === undefined) {
    const hasBegun = pod.status?.initContainerStatuses?.some(({ state }) => state?.waiting === undefined);
    return !hasBegun && view.isOlderThan(scheduledAt, startSeconds)
      ? problem('pod-stuck', { node }, { since: scheduledAt })
      : undefined;
  }
  if (event.type !== 'Warning') return undefined;
  const { message = '', reason } = event;
  const reference = referenceInMessage(view, workload, message);
  if (reference !== undefined) return reference === 'resolved' ? undefined : reference;
  const details = { evidence: quote('event', message), since: timeOfEvent(event), field: ['volumes'] };
  if (message.includes('hostPath type check failed')) return problem('host-path-invalid', {}, details);
  // The rules for Services report it.
  if (view.eventsOf(pod, 'MachinePortInUse').length > 0 && message.includes('hostPort')) return undefined;
  if (message.includes(supersededMark)) return problem('claim-superseded', {}, details);
  if (message.includes('does not support user namespaces'))
    return problem('user-namespaces-unsupported', { node }, { ...details, field: ['hostUsers'] });
  if (!view.isOlderThan(scheduledAt, retrySeconds)) return undefined;
  const [, driver] = /driver name (\S+) not found in the list of registered CSI drivers/.exec(message) ?? [];
  if (driver !== undefined) return problem('csi-plugin-missing', { driver, node }, details);
  if (reason === 'FailedCreatePodSandBox') return problem('sandbox-fails', { node }, { ...details, field: [] });
  return message.includes('Multi-Attach')
    ? problem('volume-in-use', {}, details)
    : problem('mount-fails', { node }, details);
}

function gateProblem(view: ClusterView, pod: Of<'Pod'>): RuleResult | undefined {
  const gate = pod.spec?.readinessGates?.find(({ conditionType }) => !isConditionTrue(pod.status, conditionType));
  const containers = findCondition(pod.status, 'ContainersReady');
  if (
    gate === undefined ||
    containers?.status !== 'True' ||
    !view.isOlderThan(containers.lastTransitionTime, gateSeconds)
  )
    return undefined;
  return problem('readiness-gate-unmet', { gate: gate.conditionType }, { field: ['readinessGates'] });
}
