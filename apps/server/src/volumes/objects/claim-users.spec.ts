import { type Pod } from '#api';
import { projectLabel, serviceLabel } from '#compose';
import { commandToStop } from './claim-users';

it.each<[string | undefined, Record<string, string>, string]>([
  [undefined, {}, 'kubectl -n shop delete pod db-0'],
  ['StatefulSet', {}, 'kubectl -n shop scale statefulset/db-5f --replicas 0'],
  ['ReplicaSet', { 'pod-template-hash': '5f' }, 'kubectl -n shop scale deployment/db --replicas 0'],
  ['Job', {}, 'kubectl -n shop delete job/db-5f'],
  ['ReplicaSet', { [projectLabel]: 'shop', [serviceLabel]: 'db' }, 'nestor compose -p shop stop db'],
  ['Job', { [projectLabel]: 'blog', [serviceLabel]: 'db' }, 'nestor compose -p blog --namespace shop stop db'],
])('names the command that stops a pod of %s with the labels %j', (kind, labels, command) => {
  const ownerReferences = kind ? [{ apiVersion: 'v1', kind, name: 'db-5f', uid: '1', controller: true }] : [];
  const pod: Pod = { metadata: { namespace: 'shop', name: 'db-0', labels, ownerReferences } };
  expect(commandToStop(pod)).toBe(command);
});
