import { findCondition } from '#machinery';
import { isPodReady, requiredNodeAffinity, withDaemonTolerations } from '#pods';
import { stoppedAnnotation } from '../compose-services';
import { type ClusterView, nameOf } from '../cluster-view';
import { fromCondition, problem, type RuleResult } from '../finding';
import { likelyName, nearName } from '../near-names';
import { type Of } from '../snapshot';
import { isKind, type Workload } from '../workloads';
import { blockingTaint, unmatchedSelector } from './scheduling';

/** Problems of the controller itself, rather than of its pods. */
export function* controllerProblems(view: ClusterView, workload: Workload): Iterable<RuleResult> {
  const [controller] = workload.controllers;
  const { ref, namespace, spec, specField } = workload;
  if (controller === undefined || controller.metadata?.deletionTimestamp !== undefined) return;
  if (isKind(controller, 'Deployment') && workload.wantsPods) {
    const params = { name: ref.name, namespace };
    const progressing = findCondition(controller.status, 'Progressing');
    // `nestor compose stop` pauses a Deployment, and `start` resumes it.
    const isPaused = controller.spec?.paused && controller.metadata?.annotations?.[stoppedAnnotation] === undefined;
    if (isPaused && (controller.status?.updatedReplicas ?? 0) < (controller.spec?.replicas ?? 1)) {
      yield problem('rollout-paused', params, { severity: 'warning', field: ['spec', 'paused'] });
    } else if (progressing?.reason === 'ProgressDeadlineExceeded') {
      yield problem('rollout-stuck', params, { ...fromCondition(progressing), symptomOf: ref });
    }
  } else if (isKind(controller, 'StatefulSet') && workload.wantsPods) {
    const name = controller.spec?.serviceName;
    if (!name || !view.isMissing('Service', namespace, name)) return;
    // Many StatefulSets never use the DNS names of their pods, so only a likely misspelling counts.
    const headless = view.within('Service', namespace).filter((service) => service.spec?.clusterIP === 'None');
    const suggestion = nearName(name, view.names('Service', namespace)) ?? likelyName(name, headless.map(nameOf));
    if (suggestion)
      yield problem(
        'statefulset-service-missing',
        { name },
        { severity: 'warning', field: ['spec', 'serviceName'], suggestion },
      );
  } else if (isKind(controller, 'DaemonSet') && controller.status?.desiredNumberScheduled === 0) {
    // Charts ship DaemonSets for nodes that a cluster may not have, such as Windows nodes.
    const nodes = view.all('Node').filter(requiredNodeAffinity(spec) ?? (() => true));
    const unmatched = nodes.length === 0 && spec.nodeSelector ? unmatchedSelector(view, spec) : undefined;
    if (unmatched?.suggestion) yield { ...unmatched, field: [...specField, 'nodeSelector'] };
    const taints = nodes.map((node) => blockingTaint(withDaemonTolerations(spec), node));
    const [taint] = taints;
    if (taint !== undefined && taints.every(Boolean))
      yield problem('taint-not-tolerated', { taint }, { field: [...specField, 'tolerations'] });
  }
}

/** A StatefulSet does not replace an outdated pod that is not ready, even if the new template repairs it. */
export function blockedRolloutProblem(
  { controllers: [controller], namespace }: Workload,
  pod: Of<'Pod'>,
): RuleResult | undefined {
  if (controller === undefined || !isKind(controller, 'StatefulSet') || isPodReady(pod)) return undefined;
  const { podManagementPolicy, updateStrategy } = controller.spec ?? {};
  const [wanted, actual] = [controller.status?.updateRevision, pod.metadata?.labels?.['controller-revision-hash']];
  if (
    podManagementPolicy === 'Parallel' ||
    updateStrategy?.rollingUpdate?.partition ||
    !wanted ||
    !actual ||
    wanted === actual
  )
    return undefined;
  return problem('statefulset-rollout-blocked', { pod: nameOf(pod), namespace });
}
