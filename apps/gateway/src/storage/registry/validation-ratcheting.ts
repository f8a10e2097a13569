import { type StrategyContext } from '#kinds';
import {
  type DeepReadonly,
  type FieldError,
  formatFieldError,
  type KubernetesObject,
  validationStopped,
  withValidationBudget,
} from '#machinery';
import { validateFinalizers, validateObjectMetaUpdate } from './object-meta-validation';
import { type ServedResource } from '../../core/resources/served-resource';

/**
 * Validation ratcheting: removes the errors that the stored object already has from the errors of an update. An older version
 * with fewer checks may have written the object. It must remain possible to change it, for example to remove finalizers.
 */
export function withoutStored(
  errors: readonly FieldError[],
  { strategy, groupResource, isCustom }: ServedResource,
  stored: DeepReadonly<KubernetesObject>,
  context: StrategyContext,
): readonly FieldError[] {
  if (errors.length === 0) return errors;
  const { metadata = {} } = stored;
  const known = new Set(
    withValidationBudget(() => [
      ...validateObjectMetaUpdate(metadata, metadata),
      ...validateFinalizers(groupResource, metadata),
      ...(strategy.validateFirst?.(stored) ?? []),
      // The strategy of a custom resource ratchets by upstream's rules, which are stricter.
      ...(isCustom ? [] : (strategy.validateCreate?.(stored, context) ?? [])),
      ...(isCustom || context.subresource !== 'status'
        ? []
        : (strategy.subresources?.['status']?.validateUpdate?.(stored, stored, context) ?? [])),
    ]).map(formatFieldError),
  );
  // What a stopped validation has not looked at may be new.
  return errors.filter((error) => error === validationStopped || !known.has(formatFieldError(error)));
}
