import { type DeepReadonly, kindOf, type KubernetesObject } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';
import { type AdmissionRequest } from '../admission';

const optionKinds = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions', CONNECT: '' } as const;

/** The `request` of an AdmissionReview. Expressions in policies know it by the same name. */
export interface ReviewRequest {
  readonly uid: string;
  readonly [field: string]: unknown;
}

/**
 * Describes a request for a webhook or an expression. Asynchronous because another webhook may convert the objects.
 * @param version the version that the webhook or policy asks for
 */
export async function reviewRequest(
  request: AdmissionRequest,
  version: ServedResource,
  uid: string,
): Promise<ReviewRequest> {
  const { user, operation, subresource, name, namespace, dryRun, resource } = request;
  const object = request.object === undefined ? null : await convert(request.object, resource, version);
  const resourceOf = ({ definition: { group, version: own, plural } }: ServedResource): object => ({
    group,
    version: own,
    resource: plural,
  });
  const { name: given = '' } = request.object?.metadata ?? {};
  return {
    uid,
    kind: kindIn(version, object, subresource),
    resource: resourceOf(version),
    ...(subresource === '' ? {} : { subResource: subresource }),
    requestKind: kindIn(resource, request.object ?? null, subresource),
    requestResource: resourceOf(resource),
    ...(subresource === '' ? {} : { requestSubResource: subresource }),
    ...((name || given) === '' ? {} : { name: name || given }),
    ...(namespace === '' ? {} : { namespace }),
    operation,
    userInfo: {
      username: user.name,
      ...(user.uid === undefined || user.uid === '' ? {} : { uid: user.uid }),
      groups: user.groups,
      ...(user.extra === undefined ? {} : { extra: user.extra }),
    },
    object,
    oldObject: request.old === undefined ? null : await convert(request.old, resource, version),
    dryRun,
    options: operation === 'CONNECT' ? null : { kind: optionKinds[operation], apiVersion: 'meta.k8s.io/v1' },
  };
}

/** Converts an object to another version of its resource. The body of a subresource such as `scale` has only one. */
export async function convert(
  object: DeepReadonly<KubernetesObject>,
  from: ServedResource,
  to: ServedResource,
): Promise<DeepReadonly<KubernetesObject>> {
  return object.kind === from.definition.kind ? from.convertTo(to, object) : object;
}

/** The body of a subresource such as `pods/eviction` has a kind of its own. */
function kindIn(
  { definition: { group, version, kind } }: ServedResource,
  object: DeepReadonly<KubernetesObject> | null,
  subresource: string,
): object {
  return subresource === '' || object === null ? { group, version, kind } : kindOf(object);
}
