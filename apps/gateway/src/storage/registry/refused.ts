import { type ApiError, type FieldError, invalid, type KubernetesObject, showEmptyCollections } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

/** The response to a write of an invalid object. */
export function refused(resource: ServedResource, object: KubernetesObject, errors: readonly FieldError[]): ApiError {
  return invalid(resource.groupKind, object.metadata?.name ?? '', showEmptyCollections(object, errors));
}
