import { type ClusterRole, type PolicyRule, type RbacSubject, type RoleRef } from '../generated/types';

/** Rules by role name. */
export type RoleRules = Readonly<Record<string, readonly PolicyRule[]>>;

export const read = 'get list watch';
export const write = 'create delete deletecollection patch update';
export const everyVerb = 'create delete deletecollection get list patch update watch';

/** A rule for resources. Each argument is a list separated by spaces. `core` is the core group. */
export function rule(verbs: string, groups: string, resources: string, names?: string): PolicyRule {
  return {
    verbs: verbs.split(' '),
    apiGroups: groups.split(' ').map((group) => (group === 'core' ? '' : group)),
    resources: resources.split(' '),
    ...(names === undefined ? {} : { resourceNames: names.split(' ') }),
  };
}

export function urls(verbs: string, paths: string): PolicyRule {
  return { verbs: verbs.split(' '), nonResourceURLs: paths.split(' ') };
}

export const recordEvents = rule('create patch update', 'core events.k8s.io', 'events');

/** The rules for a component whose replicas are the endpoints of a Service (`#serving/announcer`). */
export function announce(service: string): PolicyRule[] {
  return [
    rule('create', 'core', 'services'),
    rule('get update', 'core', 'services', service),
    rule('create get list update delete', 'discovery.k8s.io', 'endpointslices'),
    rule('create get list patch delete', 'coordination.k8s.io', 'leases'),
  ];
}

/** The rule with which an extension API server learns how to recognise gateways. */
export const readAuthentication = rule('get', 'core', 'configmaps', 'extension-apiserver-authentication');

const rbacGroup = 'rbac.authorization.k8s.io';

export const user = (name: string): RbacSubject => ({ kind: 'User', apiGroup: rbacGroup, name });
export const group = (name: string): RbacSubject => ({ kind: 'Group', apiGroup: rbacGroup, name });
export const serviceAccount = (name: string): RbacSubject => ({
  kind: 'ServiceAccount',
  name,
  namespace: 'kube-system',
});

export const clusterRoleRef = (name: string): RoleRef => ({ apiGroup: rbacGroup, kind: 'ClusterRole', name });
export const roleRef = (name: string): RoleRef => ({ apiGroup: rbacGroup, kind: 'Role', name });

/** Metadata of objects in the bootstrap policy. With the annotation `autoupdate` the server restores them at each start. */
export function bootstrapMetadata(
  name: string,
  labels: Readonly<Record<string, string>> = {},
): NonNullable<ClusterRole['metadata']> {
  return {
    name,
    labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults', ...labels },
    annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'true' },
  };
}
