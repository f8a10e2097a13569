import { type UserInfo } from '#kinds';
import { type FieldRequirement, tryFieldSelector } from '#machinery';
import { type RequestInfo } from '../../core/request/request-info';

/** The attributes of a request that authorization depends on. */
export interface Attributes extends Omit<RequestInfo, 'prefix' | 'version' | 'parts'> {
  readonly user: UserInfo;
  /** Field selector of a list, watch or deletecollection (KEP-4601). Absent if there is none or it cannot be parsed. */
  readonly fieldSelector?: readonly FieldRequirement[];
}

export interface Verdict {
  readonly allowed: boolean;
  readonly reason: string;
}

/** Authorizes requests from local state only, hence synchronously. */
export interface Authorizer {
  authorize(attributes: Attributes): Verdict;
}

const verbsOnMany = new Set(['list', 'watch', 'deletecollection']);

export function attributesOf(user: UserInfo, info: RequestInfo, query: URLSearchParams): Attributes {
  // Selectors that cannot be parsed count as absent here. The handler rejects them.
  const fieldSelector = verbsOnMany.has(info.verb) ? tryFieldSelector(query.get('fieldSelector')) : undefined;
  return {
    user,
    verb: info.verb,
    isResourceRequest: info.isResourceRequest,
    group: info.group,
    resource: info.resource,
    subresource: info.subresource,
    namespace: info.namespace,
    name: info.name,
    path: info.path,
    ...(fieldSelector === undefined ? {} : { fieldSelector }),
  };
}

/** Absent fields are ''. */
export type ResourceRequest = Pick<Attributes, 'verb' | 'group' | 'resource'> &
  Partial<Pick<Attributes, 'subresource' | 'namespace' | 'name'>>;

/** The attributes for an additional check, such as `bind` or `impersonate`. */
export function resourceAttributes(user: UserInfo, request: ResourceRequest): Attributes {
  const { verb, group, resource, subresource = '', namespace = '', name = '' } = request;
  return { user, verb, isResourceRequest: true, group, resource, subresource, namespace, name, path: '' };
}

/** The `Authorizer` that decides about all requests. RBAC alone is `RbacAuthorizer`. */
export const AUTHORIZER = Symbol('Authorizer');
