import { FieldPath } from '#machinery';
import { type Schema } from './schema';
import { validateSchema } from './schema-validation';

const problemsOf = (schema: object, hasStatus = false): string[] =>
  validateSchema(schema as Schema, FieldPath.of('S'), hasStatus).map(({ field, message }) => `${field}: ${message}`);
const withField = (a: object): object => ({ type: 'object', properties: { a } });
const string = { type: 'string' };
const listMap = { type: 'array', 'x-kubernetes-list-type': 'map' };
const embedded = { type: 'object', 'x-kubernetes-embedded-resource': true };
const intOrString = { 'x-kubernetes-int-or-string': true };
const integerOrString = [{ type: 'integer' }, string];

describe('validation of schemas', () => {
  it.each<[string, object]>([
    ['a set of atomic items', { type: 'array', items: { ...string }, 'x-kubernetes-list-type': 'set' }],
    ['an integer or string', intOrString],
    ['an integer or string that is repeated in anyOf', { ...intOrString, anyOf: integerOrString }],
    ['an integer or string with a pattern', { ...intOrString, allOf: [{ anyOf: integerOrString }, { pattern: 'x' }] }],
    ['unknown fields', { 'x-kubernetes-preserve-unknown-fields': true }],
    ['an embedded object', { ...embedded, 'x-kubernetes-preserve-unknown-fields': true }],
    ['a negated condition', { ...string, not: { minLength: 1 } }],
    ['a pattern with escapes', { ...string, pattern: '^[(]\\)(?:a|b)$' }],
  ])('accepts %s', (_name, schema) => expect(problemsOf(withField(schema))).toEqual([]));

  it.each<[string, object, string[]]>([
    ['a list without items', { type: 'array' }, ['items: Required value: must be specified']],
    ['no type', {}, ['type: Required value: must not be empty for specified object fields']],
    [
      'a field without a schema',
      { type: 'array', items: { type: 'object', properties: { b: null } } },
      ['items.properties[b].type: Required value: must not be empty for specified object fields'],
    ],
    [
      'an unknown type',
      { type: 'null' },
      [
        'type: Unsupported value: "null": supported values: "array", "boolean", "integer", "number", "object", "string"',
        'type: Forbidden: type cannot be set to null, use nullable as an alternative',
      ],
    ],
    ['a reference', { ...string, $ref: '#/x' }, ['$ref: Forbidden: $ref is not supported']],
    [
      'properties together with additionalProperties',
      { type: 'object', properties: { b: string }, additionalProperties: string },
      ['additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive'],
    ],
    [
      'a map without keys',
      { ...listMap, items: { type: 'object' } },
      ['x-kubernetes-list-map-keys: Required value: must not be empty if x-kubernetes-list-type is map'],
    ],
    [
      'an optional key',
      { ...listMap, items: withField(string), 'x-kubernetes-list-map-keys': ['a'] },
      [
        'items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
      ],
    ],
    [
      'a set of objects',
      { type: 'array', items: { type: 'object' }, 'x-kubernetes-list-type': 'set' },
      [
        'items.x-kubernetes-map-type: Invalid value: null: must be atomic as item of a list with x-kubernetes-list-type=set',
      ],
    ],
    [
      'an embedded object without fields',
      embedded,
      [
        'properties: Required value: must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
      ],
    ],
    [
      'a type in a condition',
      { ...string, anyOf: [string] },
      ['anyOf[0].type: Forbidden: must be empty to be structural'],
    ],
    [
      'look-ahead',
      { ...string, pattern: '^(?!a)' },
      [
        'pattern: Invalid value: "^(?!a)": must be a valid regular expression, but isn\'t: error parsing regexp: invalid or unsupported Perl syntax: `(?!`',
      ],
    ],
  ])('rejects %s', (_name, schema, problems) => {
    expect(problemsOf(withField(schema))).toEqual(problems.map((problem) => `S.properties[a].${problem}`));
  });

  it('requires that fields in anyOf are also specified outside of it', () => {
    const schema = { ...withField(withField(string)), anyOf: [{ properties: { a: { properties: { c: {} } } } }] };
    expect(problemsOf(schema)).toEqual([
      'S.properties[a].properties[c]: Required value: because it is defined in S.anyOf[0].properties[a].properties[c]',
    ]);
  });

  it('restricts the root', () => {
    expect(problemsOf({ type: 'object', nullable: true, additionalProperties: string })).toEqual([
      'S.nullable: Forbidden: nullable cannot be true at the root',
      'S.additionalProperties: Forbidden: must not be used at the root',
    ]);
    expect(problemsOf({ type: 'object', required: ['a'], allOf: [] }, true)).toEqual([
      expect.stringContaining('only [Description Type Format Title Maximum ExclusiveMaximum Minimum'),
    ]);
    expect(
      problemsOf({ type: 'object', properties: { metadata: { type: 'object', properties: { labels: {} } } } }),
    ).toContain(
      'S.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified',
    );
  });
});
