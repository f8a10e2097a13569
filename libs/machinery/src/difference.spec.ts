import { differences } from './difference';

it('names the smallest parts that differ', () => {
  const before = { spec: { replicas: 1, selector: { app: 'web' } }, metadata: { labels: { 'a.b/c': '1' } } };
  const after = { spec: { replicas: 2, selector: { app: 'web' }, paused: true }, metadata: { labels: {} } };
  expect(differences(before, after)).toEqual([
    { path: 'spec.replicas', before: 1, after: 2 },
    { path: 'spec.paused', after: true },
    { path: 'metadata.labels["a.b/c"]', before: '1' },
  ]);
});

it('compares containers by name, whatever their order', () => {
  const before = { containers: [{ name: 'a', image: '1' }, { name: 'b' }] };
  const after = { containers: [{ name: 'b' }, { name: 'a', image: '2' }] };
  expect(differences(before, after)).toEqual([{ path: 'containers[name=a].image', before: '1', after: '2' }]);
});

it('keeps other lists whole', () => {
  expect(differences({ args: ['a', 'b'] }, { args: ['a'] })).toEqual([
    { path: 'args', before: ['a', 'b'], after: ['a'] },
  ]);
});
