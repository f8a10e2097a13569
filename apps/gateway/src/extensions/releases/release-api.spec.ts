import { releases } from '#compose/releases';
import { systemClock } from '#machinery';
import { ReleaseApi } from './release-api';

const controller = 'system:serviceaccount:kube-system:release-controller';
const ann = { username: 'system:serviceaccount:nestor-users:ann', uid: 'ann-1', groups: ['team'] };
const reference = { namespace: 'shop', name: 'shop-1', uid: 'release-1' };

const usual = {
  sender: controller,
  method: 'PUT',
  namespace: 'shop',
  resource: 'deployments',
  phase: 'Running',
  annUid: 'ann-1',
  reference,
};

function findAuthor(changes: Partial<typeof usual> = {}) {
  const { sender, method, namespace, resource, phase, annUid, reference: given } = { ...usual, ...changes };
  const served = (stored: Record<string, object>) => ({
    key: (...parts: string[]) => parts.join('/'),
    cache: new Map(Object.entries(stored).map(([key, object]) => [key, { object }])),
  });
  const table = {
    find: (group: string) =>
      group === releases.group &&
      served({ 'shop/shop-1': { metadata: reference, spec: { author: ann }, status: { phase } } }),
    require: () => served({ 'nestor-users/ann': { metadata: { uid: annUid } } }),
  };
  const api = new ReleaseApi(table as never, { find: async () => undefined } as never, {} as never, systemClock);
  const request = { method, user: { name: sender, groups: [] } };
  return api.findAuthor(request as never, { namespace, resource, name: 'shop-1' } as never, given);
}

it.each([
  ['a write in its namespace', {}],
  ['the deletion of its content, when it has finished', { phase: 'Deployed', resource: 'secrets', method: 'DELETE' }],
])("gives a release its author's rights for %s", async (_, changes) => {
  expect(await findAuthor(changes)).toEqual({ name: ann.username, uid: ann.uid, groups: ['team'] });
});

it.each([
  [{ sender: 'system:kube-scheduler' }, 'only the release controller'],
  [{ namespace: 'blog' }, 'only in its own namespace'],
  [{ namespace: '' }, 'only in its own namespace'],
  [{ reference: { ...reference, uid: 'earlier' } }, 'it has been deleted'],
  [{ reference: { ...reference, name: 'other' } }, 'it has been deleted'],
  [{ phase: 'Replaced' }, 'it has finished'],
  [{ annUid: 'ann-2' }, 'has been removed'],
])('refuses a request with %j', async (changes, cause) => {
  await expect(findAuthor(changes)).rejects.toThrow(cause);
});
