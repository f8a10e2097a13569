import { checkObject } from './check';
import { SchemaSet, typeName, valuesOf } from './schema';

const set = new SchemaSet({
  Web: {
    type: 'object',
    required: ['spec'],
    properties: {
      kind: { type: 'string' },
      spec: { allOf: [{ $ref: '#/components/schemas/Spec' }], description: 'How it should be.' },
      anything: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, properties: {} },
    },
    'x-kubernetes-group-version-kind': [{ group: 'example.com', version: 'v1', kind: 'Web' }],
  },
  Spec: {
    type: 'object',
    description: 'A specification.',
    properties: {
      replicas: { type: 'integer' },
      port: { format: 'int-or-string', oneOf: [{ type: 'integer' }, { type: 'string' }] },
      policy: { type: 'string', enum: ['Always', 'Never'] },
      labels: { type: 'object', additionalProperties: { type: 'string' } },
      items: { type: 'array', items: { type: 'object', required: ['name'], properties: { name: { type: 'string' } } } },
    },
  },
});
const root = set.ofKind('example.com/v1', 'Web')!;
const check = (spec: unknown, rest = {}) => checkObject(set, root, { spec, ...rest });

describe('checkObject', () => {
  it('accepts what the schema allows', () => {
    const spec = { replicas: 2, port: 'http', policy: 'Never', labels: { a: 'b' }, items: [{ name: 'a' }] };
    expect(check(spec, { anything: { a: 1 }, kind: null })).toEqual([]);
  });

  it('finds unknown and missing fields, and wrong values', () => {
    expect(check({ replica: 1, replicas: '2', policy: 'Maybe', port: true, labels: { a: 1 }, items: [{}] })).toEqual([
      { path: ['spec', 'replica'], type: 'unknown', field: 'replica' },
      { path: ['spec', 'replicas'], type: 'type', expected: 'integer' },
      { path: ['spec', 'policy'], type: 'value', allowed: ['Always', 'Never'] },
      { path: ['spec', 'port'], type: 'type', expected: 'integer or string' },
      { path: ['spec', 'labels', 'a'], type: 'type', expected: 'string' },
      { path: ['spec', 'items', 0], type: 'missing', field: 'name' },
    ]);
    expect(checkObject(set, root, {})).toEqual([{ path: [], type: 'missing', field: 'spec' }]);
  });
});

describe('SchemaSet', () => {
  it('prefers the description of the field to the description of its type', () => {
    expect(set.at(root, ['spec'])?.description).toBe('How it should be.');
    expect(typeName(set, set.at(root, ['spec', 'labels'])!)).toBe('map of string');
    expect(set.at(root, ['spec', 'items', 3, 'name'])).toEqual({ type: 'string' });
  });
});

it('finds allowed values in descriptions', () => {
  const description = 'Image pull policy. One of Always, Never, IfNotPresent. Defaults to Always.';
  expect(valuesOf({ type: 'string', description })).toEqual(['Always', 'Never', 'IfNotPresent']);
  expect(valuesOf({ type: 'string', description: 'One of the best' })).toEqual([]);
});
