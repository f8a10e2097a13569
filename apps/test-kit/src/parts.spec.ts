import { conditionLines, hasCondition, parseCondition } from './conditions';
import { durationMs } from './duration';
import { readManifests } from './manifests';
import { requestInfoOf } from './request-info';

test.each([
  [0, 0],
  [1500, 1500],
  ['500ms', 500],
  ['2.5s', 2500],
  ['10m', 600_000],
  ['1h30m', 5_400_000],
  ['3d', 259_200_000],
])('%p is %p ms', (text, ms) => expect(durationMs(text)).toBe(ms));

test.each(['', '10', 'm', '-1s', '1h 30m', '1y', -1, NaN, Infinity])('rejects %p as a duration', (text) =>
  expect(() => durationMs(text)).toThrow('is not a valid duration'),
);

test('manifests: several documents, lists, comments, JSON', async () => {
  const text = `
# nothing but a comment
---
apiVersion: v1
kind: ConfigMap
metadata: { name: a }
---
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: b } }
  - { apiVersion: v1, kind: Secret, metadata: { name: c } }
---
{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "d" } }
`;
  expect((await readManifests(text)).map(({ kind, metadata }) => `${kind} ${metadata?.name}`)).toEqual([
    'ConfigMap a',
    'ConfigMap b',
    'Secret c',
    'ConfigMap d',
  ]);
});

test('invalid manifests are reported with their document or line', async () => {
  await expect(readManifests('a: b')).rejects.toThrow('document 1 has no apiVersion and kind');
  await expect(readManifests('--- {}\n--- [')).rejects.toThrow(/document 1 has no|yaml: line 2/);
  await expect(readManifests('{apiVersion: v1, kind: List, items: [{}]}')).rejects.toThrow('document 1, item 1 has no');
});

describe('conditions', () => {
  const object = (status: string, generations: object = {}) => ({
    metadata: { generation: 2 },
    status: { conditions: [{ type: 'Ready', status, reason: 'Because', message: 'of this', ...generations }] },
  });

  test.each([
    ['Ready', 'True', true],
    ['ready', 'True', true],
    ['Ready=false', 'False', true],
    ['Ready=Unknown', 'Unknown', true],
    ['Ready', 'False', false],
    ['Other', 'True', false],
  ])('%s, with Ready=%s: %p', (wanted, status, isMet) =>
    expect(hasCondition(object(status), parseCondition(wanted))).toBe(isMet),
  );

  test('conditions of an older generation are ignored', () => {
    expect(hasCondition(object('True', { observedGeneration: 1 }), parseCondition('Ready'))).toBe(false);
    expect(hasCondition(object('True', { observedGeneration: 2 }), parseCondition('Ready'))).toBe(true);
  });

  test('conditions are printed as lines', () =>
    expect(conditionLines(object('False'))).toEqual(['Ready=False Because: of this']));

  test('invalid conditions are rejected', () =>
    expect(() => parseCondition('Ready = yes')).toThrow('is not a valid condition'));
});

test.each([
  ['GET', '/api/v1/namespaces', 'list  namespaces   '],
  ['GET', '/api/v1/namespaces/a', 'get  namespaces   a'],
  ['PUT', '/api/v1/namespaces/a/finalize', 'update  namespaces finalize  a'],
  ['GET', '/api/v1/namespaces/a/pods?watch=1', 'watch  pods  a '],
  ['PATCH', '/apis/apps/v1/namespaces/a/deployments/b/status?force=true', 'patch apps deployments status a b'],
  ['DELETE', '/apis/x.dev/v1/sites', 'deletecollection x.dev sites   '],
  ['GET', '/apis/apps/v1', 'get     '],
])('reads the request %s %s', (method, url, expected) => {
  expect(Object.values(requestInfoOf(method, url)).join(' ')).toBe(expected);
});
