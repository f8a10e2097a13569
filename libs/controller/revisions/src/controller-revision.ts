import { type ControllerRevision, type PodTemplateSpec } from '#api';
import { type DeepReadonly, decodeJson, jsonEquals } from '#machinery';
import { canonicalJson } from './content-hash';

export type RevisionView = DeepReadonly<ControllerRevision>;
type Template = DeepReadonly<PodTemplateSpec>;

/**
 * The data of a revision: a strategic merge patch that restores the template. `kubectl rollout undo` applies it, and compares its bytes with
 * a patch of its own, whose keys are sorted.
 */
export function templatePatch(template: Template | undefined): unknown {
  return decodeJson(canonicalJson({ spec: { template: { ...template, $patch: 'replace' } } }));
}

/** The pod template that a revision restores. */
export function templateOf({ data }: RevisionView): Template | undefined {
  const template = (data as { spec?: { template?: Template & { $patch?: string } } } | undefined)?.spec?.template;
  if (template === undefined) return undefined;
  const { $patch: _patch, ...rest } = template;
  return rest;
}

/** Sorts by revision, then by creation, then by name. */
export function oldestFirst(revisions: readonly RevisionView[]): RevisionView[] {
  const age = ({ metadata }: RevisionView): string => `${metadata?.creationTimestamp} ${metadata?.name}`;
  return [...revisions].sort((a, b) => a.revision - b.revision || (age(a) < age(b) ? -1 : 1));
}

/** What to do so that the newest revision has the given data. */
export type RevisionStep =
  | { readonly type: 'keep'; readonly revision: RevisionView }
  /** A rollback: an older revision has the data, and gets the next number. */
  | { readonly type: 'renumber'; readonly revision: RevisionView; readonly to: number }
  | { readonly type: 'create'; readonly number: number };

/** @param revisions oldest first */
export function nextStep(revisions: readonly RevisionView[], data: unknown): RevisionStep {
  const newest = revisions.at(-1);
  const next = (newest?.revision ?? 0) + 1;
  const revision = revisions.findLast((other) => jsonEquals(other.data, data));
  if (revision === undefined) return { type: 'create', number: next };
  return revision === newest ? { type: 'keep', revision } : { type: 'renumber', revision, to: next };
}

/**
 * The oldest unused revisions beyond the limit.
 * @param revisions oldest first
 * @param limit a negative one retains all
 * @param isUseCounted whether revisions in use count towards the limit
 */
export function expiredRevisions(
  revisions: readonly RevisionView[],
  isInUse: (revision: RevisionView) => boolean,
  limit: number,
  isUseCounted = false,
): RevisionView[] {
  const unused = revisions.filter((revision) => !isInUse(revision));
  const { length } = isUseCounted ? revisions : unused;
  return limit < 0 ? [] : unused.slice(0, Math.max(0, length - limit));
}
