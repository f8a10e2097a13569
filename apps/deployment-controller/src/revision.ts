import { type DeploymentView, type SetView } from './rollout';

export const revisionAnnotation = 'deployment.kubernetes.io/revision';
export const historyAnnotation = 'deployment.kubernetes.io/revision-history';
export const desiredAnnotation = 'deployment.kubernetes.io/desired-replicas';
export const maxAnnotation = 'deployment.kubernetes.io/max-replicas';

/** Annotations of the Deployment that are not copied to its ReplicaSets. */
const notCopied: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  revisionAnnotation,
  historyAnnotation,
  desiredAnnotation,
  maxAnnotation,
  'deprecated.deployment.rollback.to',
]);

/** Upstream's limit on the length of the history annotation. */
const historyLimit = 2000;

/** The set's revision. 0 if the annotation is missing or is not an int64. */
export function revisionOf(set: SetView): bigint {
  const text = set.metadata?.annotations?.[revisionAnnotation] ?? '';
  const revision = /^\d+$/.test(text) ? BigInt(text) : 0n;
  return BigInt.asIntN(64, revision) === revision ? revision : 0n;
}

export function nextRevision(oldSets: readonly SetView[]): bigint {
  return oldSets.map(revisionOf).reduce((highest, revision) => (revision > highest ? revision : highest), 0n) + 1n;
}

/** The value of a numeric annotation; undefined if it is missing or not a number. */
export function countIn(set: SetView, annotation: string): number | undefined {
  const text = set.metadata?.annotations?.[annotation];
  return text !== undefined && /^-?\d+$/.test(text) ? Number(text) : undefined;
}

/**
 * Annotations of the newest set: the Deployment's annotations, and the revision. After a rollback the set gets a new revision, and its previous one
 * is added to its history. A revision never decreases, even if sets with higher ones have been deleted.
 */
export function newSetAnnotations(
  deployment: DeploymentView,
  set: SetView | undefined,
  revision: bigint,
): Record<string, string> {
  const annotations: Record<string, string> = { ...set?.metadata?.annotations };
  for (const [name, value] of Object.entries(deployment.metadata?.annotations ?? {})) {
    if (!notCopied.has(name)) annotations[name] = value;
  }
  const current = annotations[revisionAnnotation];
  if (set !== undefined && revisionOf(set) >= revision) return annotations;
  annotations[revisionAnnotation] = String(revision);
  if (current !== undefined) annotations[historyAnnotation] = appendHistory(annotations[historyAnnotation], current);
  return annotations;
}

function appendHistory(history: string | undefined, revision: string): string {
  const revisions = history === undefined || history === '' ? [] : history.split(',');
  revisions.push(revision);
  while (revisions.length > 1 && revisions.join(',').length > historyLimit) revisions.shift();
  return revisions.join(',');
}
