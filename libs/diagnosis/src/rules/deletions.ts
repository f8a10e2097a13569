import { controllerOf, labelSelectorMatcher } from '#machinery';
import { refOf } from '../problem';
import { type ClusterView, isOnLostNode, namespaceOf } from '../cluster-view';
import { type Context, type Finding, finding, quote } from '../finding';
import { type AnyObject, type Of } from '../snapshot';

/** Counted from `deletionTimestamp`, which for pods is the end of the grace period. */
const finalizerSeconds = 10;
const cleanupSeconds = 60;

/** Kubernetes removes these itself, as soon as what they protect or own is gone. */
const waitsForOthers = /^(kubernetes\.io\/pvc?-protection|foregroundDeletion|orphan)$/;

export function* deletionFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  const stuck = view.snapshot.objects.flatMap((object) => finalizerFinding(view, object) ?? []);
  yield* stuck;
  for (const pod of view.all('Pod')) yield* podFindings(context, pod);
  for (const namespace of view.all('Namespace')) {
    const blocker = stuck.find(({ object }) => object.namespace === namespace.metadata?.name);
    yield* namespaceFindings(view, namespace, blocker);
  }
  yield* budgetFindings(view);
}

function* podFindings({ view, workloads }: Context, pod: Of<'Pod'>): Iterable<Finding> {
  const { name = '', deletionTimestamp: since, finalizers = [] } = pod.metadata ?? {};
  if (since === undefined || finalizers.length > 0) return;
  const { nodeName: node = '', volumes = [] } = pod.spec ?? {};
  const workload = workloads.of(refOf(pod))?.ref ?? refOf(pod);
  const details = { since, affected: [refOf(pod)] };
  // Deleting a pod with a claim would not help, because its successor would wait for the volume.
  const hasClaim = volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined);
  if (isOnLostNode(view, pod) && !hasClaim && controllerOf(pod)?.kind === 'StatefulSet') {
    yield finding('statefulset-pod-stranded', workload, { pod: name, namespace: namespaceOf(pod), node }, details);
  } else if (view.isOlderThan(since, cleanupSeconds)) {
    const symptomOf = { kind: 'Node', name: node };
    yield finding('pod-not-deleted', workload, { node }, { ...details, severity: 'warning', symptomOf });
  }
}

function finalizerFinding(view: ClusterView, object: AnyObject): Finding | undefined {
  const { deletionTimestamp: since, finalizers = [] } = object.metadata ?? {};
  if (since === undefined) return undefined;
  const own = finalizers.filter((finalizer) => !waitsForOthers.test(finalizer));
  // Load balancers and disks take a while to remove.
  const isSlow = own.some((finalizer) => /kubernetes\.io|k8s\.io|^external-/.test(finalizer));
  if (own.length === 0 || !view.isOlderThan(since, isSlow ? cleanupSeconds : finalizerSeconds)) return undefined;
  const details = {
    severity: 'warning',
    since,
    field: ['metadata', 'finalizers'],
    evidence: quote('status', `deletionTimestamp: ${since}`),
  } as const;
  return finding('finalizer-stuck', refOf(object), { finalizers: own.join(', ') }, details);
}

function* namespaceFindings(
  view: ClusterView,
  namespace: Of<'Namespace'>,
  blocker: Finding | undefined,
): Iterable<Finding> {
  const since = namespace.metadata?.deletionTimestamp;
  const conditions = (namespace.status?.conditions ?? []).filter(({ status }) => status === 'True');
  const isBlocked = conditions.some(({ type }) => type !== 'NamespaceContentRemaining');
  if (!view.isOlderThan(since, isBlocked ? finalizerSeconds : cleanupSeconds)) return;
  const hasApiFailure = conditions.some(({ type }) => type === 'NamespaceDeletionDiscoveryFailure');
  const api = hasApiFailure
    ? view.all('APIService').find(({ status }) => status?.conditions?.[0]?.status === 'False')
    : undefined;
  const evidence = quote('status', ...conditions.map(({ message }) => message));
  yield finding(
    'namespace-stuck',
    refOf(namespace),
    {},
    { severity: 'warning', since, evidence, symptomOf: blocker?.object ?? (api && refOf(api)) },
  );
}

/** A budget without slack matters only when a node with one of its pods is being drained. */
function* budgetFindings(view: ClusterView): Iterable<Finding> {
  if (!view.all('Node').some(({ spec }) => spec?.unschedulable)) return;
  for (const budget of view.live('PodDisruptionBudget')) {
    const { disruptionsAllowed, desiredHealthy = 0, expectedPods = 0 } = budget.status ?? {};
    if (disruptionsAllowed !== 0 || desiredHealthy < expectedPods) continue;
    const selector = labelSelectorMatcher(budget.spec?.selector);
    const pod = view
      .within('Pod', namespaceOf(budget))
      .find(
        ({ metadata, spec }) =>
          selector.matches(metadata?.labels) && view.find('Node', '', spec?.nodeName ?? '')?.spec?.unschedulable,
      );
    if (pod === undefined) continue;
    const node = pod.spec?.nodeName ?? '';
    const affected = [{ apiVersion: 'v1', kind: 'Node', name: node }];
    yield finding('budget-blocks-drain', refOf(budget), { node }, { severity: 'warning', field: ['spec'], affected });
  }
}
