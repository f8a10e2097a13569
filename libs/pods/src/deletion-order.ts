import { findCondition } from '#machinery';
import { isPodActive, isPodReady, type PodView } from './pod-state';

export interface DeletionRanking {
  /** Pods that should spread over nodes with those to choose from, and include them. Nodes with more of them lose a pod first. */
  readonly related: readonly PodView[];
  /** Wall-clock milliseconds. */
  readonly now: number;
}

interface Candidate {
  readonly pod: PodView;
  readonly isAssigned: number;
  readonly phase: number;
  readonly isReady: number;
  readonly cost: number;
  /** Number of related pods on the same node. */
  readonly crowd: number;
  readonly readySince: number;
  readonly restarts: number;
  readonly sidecarRestarts: number;
  readonly created: number;
}

const phaseRank: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1, Running: 2 };

/**
 * Chooses `count` pods for deletion in upstream's order: those first that do the least or have run for the shortest time.
 * With a ranking, as for ReplicaSets (upstream's ActivePodsWithRanks), deletion costs and crowded nodes count too, and ages
 * are compared roughly. Without one, as for Jobs (ActivePods), ages are compared exactly.
 */
export function podsToDelete(pods: readonly PodView[], count: number, ranking?: DeletionRanking): PodView[] {
  if (count >= pods.length) return [...pods];
  const crowds = new Map<string, number>();
  for (const pod of ranking?.related ?? []) {
    const node = pod.spec?.nodeName;
    if (node && isPodActive(pod)) crowds.set(node, (crowds.get(node) ?? 0) + 1);
  }
  return pods
    .map((pod): Candidate => ({
      pod,
      isAssigned: pod.spec?.nodeName ? 1 : 0,
      phase: phaseRank[pod.status?.phase ?? ''] ?? 0,
      isReady: isPodReady(pod) ? 1 : 0,
      cost: ranking === undefined ? 0 : deletionCost(pod),
      crowd: crowds.get(pod.spec?.nodeName ?? '') ?? 0,
      readySince: isPodReady(pod) ? timeOf(findCondition(pod.status, 'Ready')?.lastTransitionTime) : 0,
      ...restartsOf(pod),
      created: timeOf(pod.metadata?.creationTimestamp),
    }))
    .sort((a, b) => compare(a, b, ranking?.now))
    .slice(0, count)
    .map(({ pod }) => pod);
}

/** The first criterion in which the pods differ decides. */
function compare(a: Candidate, b: Candidate, now: number | undefined): number {
  return (
    a.isAssigned - b.isAssigned ||
    a.phase - b.phase ||
    a.isReady - b.isReady ||
    a.cost - b.cost ||
    b.crowd - a.crowd ||
    youngerFirst(a, b, 'readySince', now) ||
    b.restarts - a.restarts ||
    b.sidecarRestarts - a.sidecarRestarts ||
    youngerFirst(a, b, 'created', now)
  );
}

/**
 * With `now`, only the logarithms of the ages are compared. Among pods of about the same age the UID decides, so that the
 * oldest pods are not always kept (KEP-2185).
 */
function youngerFirst(a: Candidate, b: Candidate, key: 'readySince' | 'created', now: number | undefined): number {
  const [since, other] = [a[key], b[key]];
  if (since === other) return 0;
  if (now === undefined || since === Infinity || other === Infinity) return other - since;
  const difference = ageClass(now - since) - ageClass(now - other);
  if (difference !== 0) return difference;
  return (a.pod.metadata?.uid ?? '') < (b.pod.metadata?.uid ?? '') ? -1 : 1;
}

function ageClass(ageMs: number): number {
  return ageMs <= 0 ? -1 : Math.floor(Math.log2(ageMs * 1e6));
}

/** An unknown time counts as the latest. */
function timeOf(text: string | undefined): number {
  return text === undefined ? Infinity : Date.parse(text);
}

/** `controller.kubernetes.io/pod-deletion-cost` (KEP-2255). Values that are no int32 count as 0, as do those with leading zeros or a plus. */
function deletionCost(pod: PodView): number {
  const text = pod.metadata?.annotations?.['controller.kubernetes.io/pod-deletion-cost'] ?? '';
  const cost = /^(-\d+|[1-9]\d*|0)$/.test(text) ? Number(text) : 0;
  return cost === (cost | 0) ? cost : 0;
}

/** The highest restart count of the containers, and the highest of the sidecars. */
function restartsOf({ spec, status }: PodView): Pick<Candidate, 'restarts' | 'sidecarRestarts'> {
  const sidecars = new Set(
    spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always').map(({ name }) => name),
  );
  const highest = (statuses: readonly { readonly restartCount: number }[] = []): number =>
    Math.max(0, ...statuses.map(({ restartCount }) => restartCount));
  return {
    restarts: highest(status?.containerStatuses),
    sidecarRestarts: highest(status?.initContainerStatuses?.filter(({ name }) => sidecars.has(name))),
  };
}
