import { type ObjectClient } from '#client';
import { parseSearch, unmatchedName } from './log-selection';

it.each([
  [['deploy/web', 'timeout'], {}, { workload: 'deployment/web', query: 'timeout' }],
  [['statefulsets.apps/db'], {}, { workload: 'statefulset/db', query: '' }],
  [['po/web-0'], {}, { pod: 'web-0', query: '' }],
  [[], { workload: 'deploy/web' }, { workload: 'deployment/web', query: '' }],
  [['api/orders'], {}, { query: 'api/orders' }],
  [['deploy/web'], { pod: 'a' }, { pod: 'a', query: 'deploy/web' }],
])('reads the words %j with the options %j', (words, options, expected) => {
  expect(parseSearch(words, options)).toEqual(expected);
});

it.each([
  [{ workload: 'statefulset/db' }, undefined],
  [
    { workload: 'statefulset/bd' },
    'no workload in namespace shop matches "statefulset/bd"; did you mean "statefulset/db"?',
  ],
  [{ container: 'sidecar' }, 'no container in namespace shop matches "sidecar"'],
])('says whether %j matches a pod', async (names, message) => {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: '1', controller: true }];
  const items = [{ metadata: { name: 'db-0', ownerReferences }, spec: { containers: [{ name: 'main' }] } }];
  const client = { list: () => Promise.resolve({ items }) } as unknown as ObjectClient;
  expect(await unmatchedName(client, { namespace: 'shop', allNamespaces: false, ...names })).toBe(message);
});
