import { type Schema } from './schema';
import { ValidationRules } from './validation-rules';
import { type JsonValue } from '#machinery';
import { SchemaValidator } from './schema-validator';

const schemaWith = (text: Schema): Schema => ({
  type: 'object',
  properties: {
    name: text,
    other: { type: 'string' },
    atomic: { type: 'array', items: text },
    keyed: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['key'],
      items: { type: 'object', properties: { key: { type: 'string' }, name: text } },
    },
  },
});
const validator = new SchemaValidator(schemaWith({ type: 'string', enum: ['good'] }));
const rules = new ValidationRules(
  schemaWith({ type: 'string', 'x-kubernetes-validations': [{ rule: 'self == "good"' }] }),
);
const old = { name: 'bad', atomic: ['bad'], keyed: [{ key: 'a', name: 'bad' }] };

describe.each([
  ['its schema', (value: JsonValue) => validator.validate(value, old)],
  ['a rule', (value: JsonValue) => rules.validate(value, old, [])],
])('an update of an object that violates %s', (_, validate) => {
  it.each<[string, object, string[]]>([
    ['may change another field', { other: 'x' }, []],
    ['may move an item of a list with keys', { keyed: [{ key: 'b', name: 'good' }, ...old.keyed] }, []],
    ['may not set another invalid value', { name: 'worse' }, ['name']],
    ['may not keep invalid items of a changed list without keys', { atomic: ['bad', 'good'] }, ['atomic[0]']],
    ['may not give an invalid item another key', { keyed: [{ key: 'b', name: 'bad' }] }, ['keyed[0].name']],
  ])('%s', (__, change, fields) => {
    expect(validate({ ...old, ...change }).map(({ field }) => field)).toEqual(fields);
  });
});

it('applies rules about changes to unchanged values, too', () => {
  const counter = new ValidationRules(
    schemaWith({ type: 'string', 'x-kubernetes-validations': [{ rule: 'self != oldSelf' }] }),
  );
  expect(counter.validate({ name: 'a' }, { name: 'a' }, [])).toHaveLength(1);
});
