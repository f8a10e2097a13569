import { describeChange } from './change-record';

const author = { user: { name: 'anna', groups: [] }, manager: 'kubectl', subresource: '' };
const key = '/registry/apps/deployments/shop/web';

function deployment(spec: object, more: object = {}): object {
  return {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    metadata: { namespace: 'shop', name: 'web', uid: 'u' },
    spec,
    ...more,
  };
}

it('says who changed which fields', () => {
  expect(describeChange(key, deployment({ replicas: 1 }), deployment({ replicas: 2 }), author, 0)).toEqual({
    time: '1970-01-01T00:00:00.000Z',
    user: 'anna',
    manager: 'kubectl',
    verb: 'update',
    group: 'apps',
    resource: 'deployments',
    subresource: '',
    kind: 'Deployment',
    namespace: 'shop',
    name: 'web',
    uid: 'u',
    changes: [{ path: 'spec.replicas', before: 1, after: 2 }],
  });
});

it('ignores reports of status', () => {
  const spec = { replicas: 1 };
  expect(
    describeChange(key, deployment(spec), deployment(spec, { status: { replicas: 1 } }), author, 0),
  ).toBeUndefined();
});

it('never has the values of a Secret', () => {
  const secret = (data: object): object => ({
    kind: 'Secret',
    metadata: { name: 'a', annotations: { 'kubectl.kubernetes.io/last-applied-configuration': 'c2VjcmV0' } },
    data,
  });
  const path = '/registry/core/secrets/shop/a';
  const states = [undefined, secret({ key: 'c2VjcmV0' }), secret({ key: 'c2VjcmV0Mg', 'a.b': 'c2VjcmV0' }), undefined];
  const records = [0, 1, 2].map((at) => describeChange(path, states[at], states[at + 1], author, 0));
  expect(records.map((record) => record?.verb)).toEqual(['create', 'update', 'delete']);
  expect(records[1]?.changes.map((change) => change.path)).toEqual(['data.key', 'data["a.b"]']);
  expect(JSON.stringify(records)).not.toContain('c2VjcmV0');
});

it('never has the annotations of a Secret', () => {
  const secret = (original?: string): object => ({
    kind: 'Secret',
    metadata: { name: 'a', ...(original === undefined ? {} : { annotations: { 'kapp.k14s.io/original': original } }) },
  });
  const states = [undefined, secret('plain-1'), secret('plain-2'), secret(), secret('plain-3'), undefined];
  const records = states
    .slice(1)
    .map((after, at) => describeChange('/registry/core/secrets/shop/a', states[at], after, author, 0));
  expect(records[1]?.changes).toEqual([
    { path: 'metadata.annotations["kapp.k14s.io/original"]', before: '(hidden)', after: '(hidden)' },
  ]);
  expect(JSON.stringify(records)).not.toContain('plain');
});

it('drops changes that are too large', () => {
  const record = describeChange(key, undefined, deployment({ text: 'x'.repeat(100_000) }), author, 0);
  expect(record).toMatchObject({ verb: 'create', changes: [], isTruncated: true });
});
