// RBAC's bootstrap policy of v1.36.
import {
  type ClusterRole,
  type ClusterRoleBinding,
  type PolicyRule,
  type RbacSubject,
  type Role,
  type RoleBinding,
} from '../generated/types';
import { componentRoles } from './component-roles';
import { controllerRoles } from './controller-roles';
import {
  bootstrapMetadata,
  clusterRoleRef,
  group,
  read,
  recordEvents,
  roleRef,
  rule,
  serviceAccount,
  user,
} from './rules';
import { aggregatedRoles } from './user-roles';

/** A role of one of Nestor's components. Its binding has the same name. */
export interface DeclaredRole {
  readonly name: string;
  /** Absent: a ClusterRole. */
  readonly namespace?: 'kube-system';
  /** A user, or a ServiceAccount of `kube-system` by its user name. Undefined: all authenticated users. */
  readonly user: string | undefined;
  readonly rules: readonly PolicyRule[];
}

const apiVersion = 'rbac.authorization.k8s.io/v1';
const aggregateTo = (role: string) => ({ [`rbac.authorization.k8s.io/aggregate-to-${role}`]: 'true' });

/** Roles for APIs of extension API servers that come with a cluster. */
const readerRoles = {
  'nestor:recommendations-reader': [rule(read, 'advice.nestor.dev', 'recommendations')],
  'nestor:metrics-reader': [rule(read, 'metrics.k8s.io', 'pods nodes')],
} as const;

/**
 * `admin` includes `edit`, which includes `view`. The aggregation controller maintains their rules. They are also set here, so
 * that the roles work before the controller runs, in the order in which it writes them.
 */
function userRoles(): ClusterRole[] {
  const rulesOf = (part: string): readonly PolicyRule[] => aggregatedRoles[`system:aggregate-to-${part}`] ?? [];
  const metrics = readerRoles['nestor:metrics-reader'];
  const common = [...readerRoles['nestor:recommendations-reader'], ...rulesOf('view')];
  const view = [...metrics, ...common];
  const edit = [...metrics, ...rulesOf('edit'), ...common];
  const admin = [...edit, ...rulesOf('admin')];
  const role = (name: string, rules: readonly PolicyRule[], labels?: Record<string, string>): ClusterRole => ({
    apiVersion,
    kind: 'ClusterRole',
    metadata: bootstrapMetadata(name, labels),
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: aggregateTo(name) }] },
    rules: [...rules],
  });
  return [role('admin', admin), role('edit', edit, aggregateTo('admin')), role('view', view, aggregateTo('edit'))];
}

function clusterRole(name: string, rules: readonly PolicyRule[], labels?: Record<string, string>): ClusterRole {
  return { apiVersion, kind: 'ClusterRole', metadata: bootstrapMetadata(name, labels), rules: [...rules] };
}

/** Sorted by name. */
export function defaultClusterRoles(declared: readonly DeclaredRole[] = []): ClusterRole[] {
  return [
    ...userRoles(),
    ...Object.entries(aggregatedRoles).map(([name, rules]) =>
      clusterRole(name, rules, aggregateTo(name.replace('system:aggregate-to-', ''))),
    ),
    clusterRole('nestor:recommendations-reader', readerRoles['nestor:recommendations-reader'], aggregateTo('view')),
    clusterRole('nestor:metrics-reader', readerRoles['nestor:metrics-reader'], {
      ...aggregateTo('view'),
      ...aggregateTo('edit'),
      ...aggregateTo('admin'),
    }),
    ...Object.entries(componentRoles).map(([name, rules]) => clusterRole(name, rules)),
    ...Object.entries(controllerRoles).map(([name, rules]) => clusterRole(`system:controller:${name}`, rules)),
    ...declared.filter(isClusterWide).map(({ name, rules }) => clusterRole(name, rules)),
  ].sort(byName);
}

/** The subjects of each ClusterRole. `system:node` has none, because the Node authoriser decides about nodes. */
const bindings: readonly (readonly [role: string, ...subjects: RbacSubject[]])[] = [
  ['cluster-admin', group('system:masters')],
  ['system:basic-user', group('system:authenticated')],
  ['system:discovery', group('system:authenticated')],
  ['system:kube-controller-manager', user('system:kube-controller-manager')],
  ['system:kube-dns', serviceAccount('kube-dns')],
  ['system:kube-scheduler', user('system:kube-scheduler')],
  ['system:monitoring', group('system:monitoring')],
  ['system:node'],
  ['system:node-proxier', user('system:kube-proxy')],
  ['system:public-info-viewer', group('system:authenticated'), group('system:unauthenticated')],
  ['system:service-account-issuer-discovery', group('system:serviceaccounts')],
  ['system:volume-scheduler', user('system:kube-scheduler')],
];

/** Sorted by name. */
export function defaultClusterRoleBindings(declared: readonly DeclaredRole[] = []): ClusterRoleBinding[] {
  const controllers = Object.keys(controllerRoles).map(
    (name) => [`system:controller:${name}`, serviceAccount(name)] as const,
  );
  const own = declared.filter(isClusterWide).map((role) => [role.name, subjectOf(role)] as const);
  return [...bindings, ...controllers, ...own]
    .map(([role, ...subjects]) => ({
      apiVersion,
      kind: 'ClusterRoleBinding',
      metadata: bootstrapMetadata(role),
      ...(subjects.length === 0 ? {} : { subjects }),
      roleRef: clusterRoleRef(role),
    }))
    .sort(byName);
}

/**
 * The rules of `system:node`. The Node authoriser grants them to every node, in addition to rights that depend on the node's
 * pods.
 */
export function nodeRules(): readonly PolicyRule[] {
  return componentRoles['system:node'] ?? [];
}

const leaderLock = (component: string) => [
  rule('watch', 'core', 'configmaps'),
  rule('get update', 'core', 'configmaps', component),
];

interface NamespacedRole {
  readonly namespace: 'kube-system' | 'kube-public';
  readonly name: string;
  readonly rules: readonly PolicyRule[];
  /** The name of the binding. Default: the name of the role. */
  readonly binding?: string;
  readonly subjects: readonly RbacSubject[];
}

const namespacedRoles: readonly NamespacedRole[] = [
  {
    namespace: 'kube-public',
    name: 'system:controller:bootstrap-signer',
    rules: [rule(read, 'core', 'configmaps'), rule('update', 'core', 'configmaps', 'cluster-info'), recordEvents],
    subjects: [serviceAccount('bootstrap-signer')],
  },
  {
    namespace: 'kube-system',
    name: 'extension-apiserver-authentication-reader',
    rules: [rule(read, 'core', 'configmaps', 'extension-apiserver-authentication')],
    binding: 'system::extension-apiserver-authentication-reader',
    subjects: [user('system:kube-controller-manager'), user('system:kube-scheduler')],
  },
  ...['kube-controller-manager', 'kube-scheduler'].map((component) => ({
    namespace: 'kube-system' as const,
    name: `system::leader-locking-${component}`,
    rules: leaderLock(component),
    subjects: [user(`system:${component}`), serviceAccount(component)],
  })),
  {
    namespace: 'kube-system',
    name: 'system:controller:bootstrap-signer',
    rules: [rule(read, 'core', 'secrets')],
    subjects: [serviceAccount('bootstrap-signer')],
  },
  {
    namespace: 'kube-system',
    name: 'system:controller:cloud-provider',
    rules: [rule('create get list watch', 'core', 'configmaps')],
    subjects: [serviceAccount('cloud-provider')],
  },
  {
    namespace: 'kube-system',
    name: 'system:controller:token-cleaner',
    rules: [rule('delete get list watch', 'core', 'secrets'), recordEvents],
    subjects: [serviceAccount('token-cleaner')],
  },
];

export function defaultRoles(declared: readonly DeclaredRole[] = []): Role[] {
  return allNamespacedRoles(declared).map(({ namespace, name, rules }) => ({
    apiVersion,
    kind: 'Role',
    metadata: { ...bootstrapMetadata(name), namespace },
    rules: [...rules],
  }));
}

export function defaultRoleBindings(declared: readonly DeclaredRole[] = []): RoleBinding[] {
  return allNamespacedRoles(declared).map(({ namespace, name, binding, subjects }) => ({
    apiVersion,
    kind: 'RoleBinding',
    metadata: { ...bootstrapMetadata(binding ?? name), namespace },
    subjects: [...subjects],
    roleRef: roleRef(name),
  }));
}

function allNamespacedRoles(declared: readonly DeclaredRole[]): NamespacedRole[] {
  const own = declared.flatMap(({ namespace, ...role }) =>
    namespace === undefined ? [] : [{ ...role, namespace, subjects: [subjectOf(role)] }],
  );
  return [...namespacedRoles, ...own];
}

function isClusterWide({ namespace }: DeclaredRole): boolean {
  return namespace === undefined;
}

function subjectOf({ user: name }: DeclaredRole): RbacSubject {
  if (name === undefined) return group('system:authenticated');
  const [, account] = /^system:serviceaccount:kube-system:(.+)$/.exec(name) ?? [];
  return account === undefined ? user(name) : serviceAccount(account);
}

function byName(a: ClusterRole | ClusterRoleBinding, b: ClusterRole | ClusterRoleBinding): number {
  return (a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1;
}
