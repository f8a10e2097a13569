import { resources } from '#api';
import { type KubernetesObject } from '#machinery';
import { ResourceCache } from '../../core/cache/resource-cache';
import { versioned } from '../../core/cache/versioned-object';
import { emptyTable } from '../../testing/empty-table';
import { authenticated } from '../authn/authenticator';
import { type Verdict } from './attributes';
import { RbacAuthorizer } from './rbac-authorizer';

const table = emptyTable();
const caches = {
  clusterRoles: table.require(resources.clusterRoles).cache,
  clusterRoleBindings: table.require(resources.clusterRoleBindings).cache,
};
const authorizer = new RbacAuthorizer(table);
let revision = 0;

function put(cache: ResourceCache, name: string, object: object): void {
  const whole = { metadata: { name }, ...object } as KubernetesObject;
  cache.publish([cache.put(versioned(`${cache.prefix}${name}`, whole, ++revision))]);
}

function bind(name: string, ...subjects: object[]): void {
  put(caches.clusterRoleBindings, name, { subjects, roleRef: { kind: 'ClusterRole', name: 'reader' } });
}

function mayRead(name: string, ...groups: string[]): Verdict {
  const user = authenticated({ name, groups });
  const request = { verb: 'get', group: '', resource: 'pods', subresource: '', name: 'a', path: '' };
  return authorizer.authorize({ user, isResourceRequest: true, namespace: 'default', ...request });
}

beforeAll(() =>
  put(caches.clusterRoles, 'reader', { rules: [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }] }),
);

test('a ClusterRoleBinding applies to users, groups and ServiceAccounts as soon as it exists, until it is deleted', () => {
  const account = 'system:serviceaccount:ci:builder';
  const all = (): boolean[] => [mayRead('ann'), mayRead('bob', 'staff'), mayRead(account)].map((one) => one.allowed);
  expect(all()).toEqual([false, false, false]);
  bind('a', { kind: 'User', name: 'ann' });
  bind('b', { kind: 'Group', name: 'staff' }, { kind: 'ServiceAccount', namespace: 'ci', name: 'builder' });
  expect(all()).toEqual([true, true, true]);
  expect(mayRead('staff').allowed).toBe(false);
  const { clusterRoleBindings: cache } = caches;
  cache.publish([cache.remove(`${cache.prefix}b`, ++revision)!]);
  expect(all()).toEqual([true, false, false]);
});

test('the reason names the first of several bindings', () => {
  bind('z', { kind: 'User', name: 'eve' });
  bind('m', { kind: 'Group', name: 'staff' });
  expect(mayRead('eve', 'staff').reason).toBe(
    'RBAC: allowed by ClusterRoleBinding "m" of ClusterRole "reader" to Group "staff"',
  );
});
