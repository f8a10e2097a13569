import { type AuthorizationQuery, authorizerValue, resourceCheckValue } from '#cel';
import { type UserInfo } from '#kinds';
import { parseFieldSelector, tryFieldSelector } from '#machinery';
import { type Authorizer } from '../../auth/authz/attributes';
import { type AdmissionRequest } from '../admission';

/** The variables with which expressions ask what the user of the request, or a ServiceAccount, may do. */
export function authorizerVariables(
  authorizer: Authorizer,
  { user, resource, subresource, namespace, name }: AdmissionRequest,
): Readonly<Record<string, unknown>> {
  const decide = (query: AuthorizationQuery): { readonly allowed: boolean; readonly reason: string } => {
    const { serviceAccount, fieldSelector, labelSelector: _unused, ...attributes } = query;
    return authorizer.authorize({
      ...attributes,
      user: serviceAccount === undefined ? user : serviceAccountUser(serviceAccount),
      isResourceRequest: query.resource !== '',
      ...selectorOf(fieldSelector),
    });
  };
  const { group, plural } = resource.definition;
  return {
    authorizer: authorizerValue(decide),
    'authorizer.requestResource': resourceCheckValue(decide, { group, resource: plural, subresource, namespace, name }),
  };
}

function serviceAccountUser({ namespace, name }: { readonly namespace: string; readonly name: string }): UserInfo {
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'];
  return { name: `system:serviceaccount:${namespace}:${name}`, groups };
}

/** Selectors that cannot be parsed count as absent, as in requests. */
function selectorOf(text: string): { readonly fieldSelector?: ReturnType<typeof parseFieldSelector> } {
  const fieldSelector = tryFieldSelector(text);
  return fieldSelector === undefined ? {} : { fieldSelector };
}
