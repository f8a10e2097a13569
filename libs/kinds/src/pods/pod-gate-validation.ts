import { type NodeSelector, type PodSpec } from '#api';
import { compareText, type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { immutable, sameValue } from '../validation/checks';

const spec = FieldPath.of('spec');

/**
 * While a pod has scheduling gates (KEP-3521), its node selector and node affinity may be made stricter. Returns the
 * spec without the allowed changes.
 */
export function validateGatedUpdate(
  own: DeepReadonly<PodSpec>,
  before: DeepReadonly<PodSpec>,
): { errors: FieldError[]; spec: DeepReadonly<PodSpec> } {
  if ((before.schedulingGates ?? []).length === 0) return { errors: [], spec: own };
  const errors: FieldError[] = [];
  const result: { -readonly [K in keyof DeepReadonly<PodSpec>]: DeepReadonly<PodSpec>[K] } = { ...own };
  if (!sameValue(own.nodeSelector, before.nodeSelector)) {
    errors.push(...onlyAdditions(own.nodeSelector, before.nodeSelector ?? {}));
    if (before.nodeSelector === undefined) delete result.nodeSelector;
    else result.nodeSelector = before.nodeSelector;
  }
  const affinity = own.affinity?.nodeAffinity;
  const old = before.affinity?.nodeAffinity;
  if (!sameValue(affinity, old)) {
    const path = spec.child('affinity', 'nodeAffinity');
    const key = 'requiredDuringSchedulingIgnoredDuringExecution';
    if (old !== undefined) errors.push(...validateTerms(affinity?.[key], old[key], path.child(key)));
    const { nodeAffinity: _own, ...rest } = own.affinity ?? {};
    const restored = old === undefined ? rest : { ...rest, nodeAffinity: old };
    if (before.affinity === undefined && Object.keys(restored).length === 0) delete result.affinity;
    else result.affinity = restored;
  }
  return { errors, spec: result };
}

function onlyAdditions(
  labels: Readonly<Record<string, string>> | undefined,
  old: Readonly<Record<string, string>>,
): FieldError[] {
  if (Object.entries(old).every(([key, value]) => labels?.[key] === value)) return [];
  // Go prints maps in the order of their keys.
  const printed =
    labels === undefined ? null : Object.fromEntries(Object.entries(labels).sort(([a], [b]) => compareText(a, b)));
  const text = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
  return [field.invalid(spec.child('nodeSelector'), printed, text)];
}

/** The number of terms must not change, since they are alternatives. Each term may get more requirements. */
function validateTerms(
  selector: DeepReadonly<NodeSelector> | undefined,
  old: DeepReadonly<NodeSelector> | undefined,
  path: FieldPath,
): FieldError[] {
  const terms = selector?.nodeSelectorTerms ?? [];
  const oldTerms = old?.nodeSelectorTerms ?? [];
  const place = path.child('nodeSelectorTerms');
  if (oldTerms.length === 0) return [];
  if (terms.length !== oldTerms.length) return immutable(terms, oldTerms, place);
  return terms.flatMap((term, index) => {
    const before = oldTerms[index] ?? {};
    const kept = (['matchExpressions', 'matchFields'] as const).every((list) =>
      (before[list] ?? []).every((requirement, position) => sameValue(term[list]?.[position], requirement)),
    );
    const text = 'only additions are allowed (no mutations or deletions)';
    return kept ? [] : [field.invalid(place.index(index), term, text)];
  });
}
