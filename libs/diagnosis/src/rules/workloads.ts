import { parseQuantity, quantityToNumber } from '#machinery';
import { isPodReady } from '#pods';
import { type ObjectRef, refOf } from '../problem';
import { type ClusterView } from '../cluster-view';
import { failedHookFinding } from '../compose-services';
import { type Context, type Finding, problem, type RuleResult } from '../finding';
import { rankOf } from '../root-causes';
import { type Of } from '../snapshot';
import { byAge, containersOf, isBatch, type Spec, type Workload } from '../workloads';
import { admissionFinding } from './admission';
import { configuredDependencyProblems } from './dependencies';
import { batchFilter, batchFindings, jobFinding } from './jobs';
import { misspelledSubPaths, unmountedClaims } from './mounts';
import { unmetNodeNeed } from './node-needs';
import { podProblems } from './pods';
import { probeMistakes } from './probes';
import { missingReferences } from './references';
import { blockedRolloutProblem, controllerProblems } from './rollouts';

/** A failed pod that its controller has replaced stays of interest for this long. */
const replacedSeconds = 3600;
/** No runtime starts a container with less. */
const leastMemoryBytes = 1024 * 1024;

export function* workloadFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  for (const workload of context.workloads.all) {
    const failedHook = failedHookFinding(context, workload);
    if (failedHook !== undefined) {
      yield failedHook;
      continue;
    }
    const object = workload.ref;
    const failure = isBatch(workload) ? jobFinding(workload) : undefined;
    // The pods of a failed Job may be gone, and then only its template shows why.
    const mistakes =
      workload.wantsPods || (failure && workload.pods.length === 0) ? templateFindings(context, workload) : [];
    yield* mistakes;
    // A container that cannot start or be probed has no further cause worth a row.
    const isExplained = mistakes.some(({ id }) => id === 'memory-unit-wrong' || id === 'probe-port-name-unknown');
    if (!isExplained) yield* withNodeNeed(view, workload, podFindings(context, workload));
    for (const found of controllerProblems(view, workload)) yield { ...found, object };
    const rejection = workload.wantsPods || object.kind === 'DaemonSet' ? admissionFinding(view, workload) : undefined;
    if (rejection !== undefined) yield rejection;
    if (failure !== undefined) yield failure;
    if (isBatch(workload)) yield* batchFindings(view, workload);
  }
}

/** Places a problem whose field is relative to the pod spec. A problem that names another object stays there. */
export function inWorkload(
  { ref, specField }: Workload,
  found: RuleResult & Partial<Finding>,
  pods: readonly ObjectRef[] = [],
): Finding {
  const affected = [...(found.affected ?? []), ref, ...pods];
  if (found.object !== undefined) return { ...found, object: found.object, affected };
  return { ...found, object: ref, affected, field: found.field && [...specField, ...found.field] };
}

/** Adds what the workload's node lacks. It replaces only the failures that name it, because a pod may fail for another reason. */
function withNodeNeed(view: ClusterView, workload: Workload, findings: Finding[]): Finding[] {
  const failures = findings.filter(({ id }) =>
    ['host-path-invalid', 'sandbox-fails', 'container-crashes'].includes(id),
  );
  const isFailing = failures.length > 0;
  const need = workload.wantsPods || isFailing ? unmetNodeNeed(view, workload, isFailing) : undefined;
  if (need === undefined) return findings;
  const subject = String(need.params['path'] ?? `"${need.params['name']}"`);
  const symptoms = failures.filter(({ evidence }) => evidence?.some(({ text }) => text.includes(subject)));
  const evidence = symptoms.flatMap((symptom) => symptom.evidence ?? []);
  const pods = failures.flatMap(({ affected = [] }) => affected);
  const severity = symptoms.length > 0 ? 'critical' : 'warning';
  return [
    inWorkload(workload, { ...need, severity, evidence }, pods),
    ...findings.filter((one) => !symptoms.includes(one)),
  ];
}

function templateFindings(context: Context, workload: Workload): Finding[] {
  const { view } = context;
  const { pods, ref, spec } = workload;
  // Running pods outlive a ConfigMap that is deleted. Only their successors will fail.
  const isWorking = !view.snapshot.isSimulated && pods.length > 0 && pods.every(isPodReady);
  const waiting = pods.filter((pod) => !isPodReady(pod)).map(refOf);
  const missing = [...missingReferences(view, workload)].map((found): Finding => ({
    ...found,
    object: ref,
    affected: waiting,
    severity: isWorking ? 'warning' : 'critical',
  }));
  const mistakes = [
    ...probeMistakes(view, workload),
    ...memoryMistakes(spec),
    ...unmountedClaims(workload),
    ...misspelledSubPaths(view, workload),
    ...configuredDependencyProblems(context, workload),
  ];
  return [...missing, ...mistakes.map((found) => inWorkload(workload, found, waiting))];
}

function* memoryMistakes(spec: Spec): Iterable<RuleResult> {
  for (const { container, field } of containersOf(spec)) {
    const amount = container.resources?.limits?.['memory'];
    const bytes = amount === undefined ? 0 : quantityToNumber(parseQuantity(amount));
    if (amount === undefined || bytes === 0 || bytes >= leastMemoryBytes) continue;
    yield problem(
      'memory-unit-wrong',
      { container: container.name, amount },
      { field: [...field, 'resources', 'limits', 'memory'] },
    );
  }
}

function isReplaced({ ref }: Workload, pod: Of<'Pod'>): boolean {
  return pod.status?.phase === 'Failed' && ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet'].includes(ref.kind);
}

function isHistory(view: ClusterView, pod: Of<'Pod'>, { id }: RuleResult): boolean {
  const changes = (pod.status?.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime);
  const isOld = [pod.metadata?.creationTimestamp, ...changes].every(
    (time) => !time || view.isOlderThan(time, replacedSeconds),
  );
  return isOld || (id !== 'pod-evicted' && id !== 'storage-limit-exceeded');
}

/** Replicas are at different points of one failure, so each container gets only the problem that explains most. */
function podFindings(context: Context, workload: Workload): Finding[] {
  const isWorthReporting = isBatch(workload) ? batchFilter(workload) : () => true;
  const best = new Map<string, { found: RuleResult; pods: ObjectRef[] }>();
  for (const pod of workload.pods.toSorted(byAge).reverse()) {
    if (pod.metadata?.deletionTimestamp !== undefined) continue;
    for (const [container, own] of podProblems(context, workload, pod)) {
      if (!isWorthReporting(pod, own) || (isReplaced(workload, pod) && isHistory(context.view, pod, own))) continue;
      const blocked = own.isOnlySymptom ? undefined : blockedRolloutProblem(workload, pod);
      const found: RuleResult = blocked
        ? { ...blocked, evidence: own.evidence }
        : isReplaced(workload, pod)
          ? { ...own, severity: 'warning' }
          : own;
      const key = `${container}/${container === '' ? (found.symptomOf?.name ?? found.id) : ''}`;
      const entry = best.get(key) ?? { found, pods: [] };
      if (explainsMore(found, entry.found)) entry.found = found;
      entry.pods.push(refOf(pod));
      best.set(key, entry);
    }
  }
  return [...best.values()].map(({ found, pods }) => inWorkload(workload, found, pods));
}

/** Whatever a log shows says more than the bare exit code of another replica. */
function rankAmongReplicas(found: RuleResult): number {
  const hasLog = found.evidence?.some(({ source }) => source === 'log');
  return hasLog ? Math.min(rankOf(found), rankOf({ id: 'container-crashes' })) : rankOf(found);
}

/** Only one replica's log is read, so more evidence decides between equal causes. */
function explainsMore(a: RuleResult, b: RuleResult): boolean {
  const bySeverity = Number(b.severity === 'warning') - Number(a.severity === 'warning');
  return (
    (bySeverity ||
      rankAmongReplicas(b) - rankAmongReplicas(a) ||
      (a.evidence?.length ?? 0) - (b.evidence?.length ?? 0)) > 0
  );
}
