import { type ClusterRole, type ClusterRoleBinding, type Role, type RoleBinding } from '#api';
import { type DeepReadonly, forbidden, goQuote, jsonEquals, type KubernetesObject, notFound } from '#machinery';
import { resourceAttributes } from '../../auth/authz/attributes';
import { type AdmissionPlugin, type AdmissionRequest } from '../admission';
import { type RbacAuthorizer } from '../../auth/authz/rbac-authorizer';
import { allPermissions, breakDown, covers, type Rule } from '../../auth/authz/rules';

const group = 'rbac.authorization.k8s.io';

/**
 * Prevents privilege escalation. Writing a role requires all of its permissions or the verb `escalate`, and any
 * permission if the role is aggregated. Writing a binding requires the permissions of its role or the verb `bind` on it.
 */
export function escalationCheck(rbac: RbacAuthorizer): AdmissionPlugin {
  return {
    name: 'RBACEscalation',
    validate(request) {
      const { resource, operation, user } = request;
      const { definition } = resource;
      if (definition.group !== group || operation === 'DELETE' || user.groups.includes('system:masters')) return;
      if (isForGarbageCollection(request)) return;
      if (definition.kind === 'Role' || definition.kind === 'ClusterRole') checkRole(rbac, request);
      else checkBinding(rbac, request);
    },
  };
}

function checkRole(rbac: RbacAuthorizer, request: AdmissionRequest): void {
  const role = request.object as Role | ClusterRole;
  if (may(rbac, request, 'escalate', request.resource.definition.plural, request.name)) return;
  confirm(rbac, request, role.rules ?? []);
  if (![role, request.old].some(isAggregated)) return;
  const owned = rbac.rulesFor(request.user, request.namespace);
  if (allPermissions.every((rule) => covers(owned, rule))) return;
  const cause = 'must have cluster-admin privileges to use the aggregationRule';
  throw forbidden(request.resource.groupResource, request.name, cause);
}

function isAggregated(role: DeepReadonly<ClusterRole> | undefined): boolean {
  return (role?.aggregationRule?.clusterRoleSelectors ?? []).length > 0;
}

/** Whether an update changes at most what the garbage collector needs to delete the object. */
function isForGarbageCollection({ object, old }: AdmissionRequest): boolean {
  if (object === undefined || old === undefined) return false;
  const relevant = ({ metadata, ...rest }: DeepReadonly<KubernetesObject>): unknown => {
    const ignored = { finalizers: undefined, ownerReferences: undefined, managedFields: undefined };
    return { ...rest, metadata: { ...metadata, ...ignored, resourceVersion: undefined } };
  };
  return jsonEquals(relevant(object), relevant(old));
}

function checkBinding(rbac: RbacAuthorizer, request: AdmissionRequest): void {
  const { roleRef } = request.object as RoleBinding | ClusterRoleBinding;
  const plural = roleRef.kind === 'ClusterRole' ? 'clusterroles' : 'roles';
  if (may(rbac, request, 'bind', plural, roleRef.name)) return;
  const rules = rbac.rulesOfRole(roleRef, request.namespace);
  if (rules === undefined) throw notFound(request.resource.groupResource, roleRef.name);
  confirm(rbac, request, rules);
}

function may(
  rbac: RbacAuthorizer,
  { user, namespace }: AdmissionRequest,
  verb: string,
  resource: string,
  name: string,
): boolean {
  return rbac.authorize(resourceAttributes(user, { verb, group, resource, namespace, name })).allowed;
}

/** @throws Forbidden with the missing permissions */
function confirm(
  rbac: RbacAuthorizer,
  { user, namespace, resource, name }: AdmissionRequest,
  wanted: readonly Rule[],
): void {
  const owned = rbac.rulesFor(user, namespace);
  const missing = wanted.flatMap(breakDown).filter((rule) => !covers(owned, rule));
  if (missing.length === 0) return;
  const groups = user.groups.map(goQuote).join(' ');
  throw forbidden(
    resource.groupResource,
    name,
    `user ${goQuote(user.name)} (groups=[${groups}]) is attempting to grant RBAC permissions not currently held:\n${describe(missing)}`,
  );
}

/** Formats rules for error texts. Rules that differ only in their verbs are merged. */
function describe(rules: readonly Rule[]): string {
  const byTarget = new Map<string, string[]>();
  for (const { verbs, ...target } of rules) {
    const parts = [
      list('APIGroups', target.apiGroups),
      list('Resources', target.resources),
      list('ResourceNames', target.resourceNames),
      list('NonResourceURLs', target.nonResourceURLs),
    ].filter((part) => part !== '');
    const key = parts.join(', ');
    byTarget.set(key, [...(byTarget.get(key) ?? []), ...verbs]);
  }
  return [...byTarget]
    .map(([target, verbs]) => `{${target}, ${list('Verbs', verbs)}}`)
    .sort()
    .join('\n');
}

function list(name: string, values: readonly string[] | undefined): string {
  return values === undefined || values.length === 0 ? '' : `${name}:[${values.map(goQuote).join(' ')}]`;
}
