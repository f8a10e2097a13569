import { type Namespace } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, isQualifiedName } from '#machinery';
import { each, invalids, type Validation } from '../validation/checks';

const finalizers = FieldPath.of('spec', 'finalizers');
const standardFinalizers = ['kubernetes', 'foregroundDeletion', 'orphan'];

export const namespaceValidation: Validation<Namespace> = {
  validateCreate: validateNamespace,
  validateUpdate: validateNamespace,
};

function validateNamespace({ spec }: DeepReadonly<Namespace>): FieldError[] {
  return (spec?.finalizers ?? []).flatMap((name) => validateFinalizer(name, finalizers));
}

/** For the subresource `finalize`. Finalizers that the namespace already has may stay. */
export function validateFinalizers({ spec }: DeepReadonly<Namespace>, old: DeepReadonly<Namespace>): FieldError[] {
  const known = new Set(old.spec?.finalizers);
  return each(spec?.finalizers, finalizers, (name, place) => (known.has(name) ? [] : validateFinalizer(name, place)));
}

/** Finalizer names must be qualified with a domain. */
function validateFinalizer(name: string, path: FieldPath): FieldError[] {
  const errors = invalids(isQualifiedName(name), path, name);
  if (name.includes('/') || standardFinalizers.includes(name)) return errors;
  return [...errors, field.invalid(path, name, 'name is neither a standard finalizer name nor is it fully qualified')];
}

export function validatePhase({ metadata, status }: DeepReadonly<Namespace>): FieldError[] {
  const [phase, text] =
    metadata?.deletionTimestamp === undefined
      ? ['Active', "may only be 'Active' if `deletionTimestamp` is empty"]
      : ['Terminating', "may only be 'Terminating' if `deletionTimestamp` is not empty"];
  return status?.phase === phase ? [] : [field.invalid('status.Phase', status?.phase ?? '', text)];
}
