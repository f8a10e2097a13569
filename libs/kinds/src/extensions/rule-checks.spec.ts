import { FieldPath, formatFieldError } from '#machinery';
import { type Schema } from './schema';
import { validateSchema } from './schema-validation';

const text = { type: 'string' };
const spec = (rules: readonly object[], properties: object = {}): Schema =>
  ({
    type: 'object',
    properties: { spec: { type: 'object', properties, 'x-kubernetes-validations': rules } },
  }) as unknown as Schema;
const problems = (schema: Schema): readonly string[] =>
  validateSchema(schema, FieldPath.of('schema'), false).map(formatFieldError);

const at = 'schema.properties[spec].x-kubernetes-validations[0]';
const advice =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';
const shown = (rule: object): string =>
  JSON.stringify({
    Rule: '',
    Message: '',
    MessageExpression: '',
    Reason: null,
    FieldPath: '',
    OptionalOldSelf: null,
    ...rule,
  });

it.each<[string, object, object, readonly string[]]>([
  ['a valid rule', { rule: 'self.a == "x"' }, { a: text }, []],
  [
    'an unknown field',
    { rule: 'self.b == "x"' },
    { a: text },
    [
      `${at}.rule: Invalid value: ${shown({ Rule: 'self.b == "x"' })}: compilation failed: ERROR: <input>:1:5: undefined field 'b'\n | self.b == "x"\n | ....^`,
    ],
  ],
  [
    'a rule of another type',
    { rule: 'self.a' },
    { a: text },
    [`${at}.rule: Invalid value: ${shown({ Rule: 'self.a' })}: cel expression must evaluate to a bool`],
  ],
  [
    'an expensive rule',
    { rule: 'self.a.all(x, self.a.all(y, x != y))' },
    { a: { type: 'array', items: { ...text, maxLength: 20 }, maxItems: 1000 } },
    [`${at}.rule: Forbidden: estimated rule cost exceeds budget by factor of 1.300600x ${advice}`],
  ],
  [
    'the global matches(), whose cost upstream does not estimate',
    { rule: "self.a.all(x, matches(x, '^([0-9]{1,5}(h|m|s|ms)){1,4}$'))" },
    { a: { type: 'array', items: text, maxItems: 16 } },
    [],
  ],
  ['a field path', { rule: 'true', fieldPath: '.a' }, { a: text }, []],
  [
    'an unknown field path and reason',
    { rule: 'true', fieldPath: '.b', reason: 'Odd' },
    { a: text },
    [
      `${at}.reason: Unsupported value: "Odd": supported values: "FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"`,
      `${at}.fieldPath: Invalid value: ".b": must be a valid path`,
    ],
  ],
  [
    'optionalOldSelf without oldSelf',
    { rule: 'true', optionalOldSelf: true },
    {},
    [`${at}.optionalOldSelf: Invalid value: true: may not be set if oldSelf is not used in rule`],
  ],
])('checks %s', (_name, rule, properties, expected) => expect(problems(spec([rule], properties))).toEqual(expected));

it('refuses rules about changes of items that have no identity', () => {
  const items = { ...text, 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] };
  const [problem] = problems(spec([], { list: { type: 'array', maxItems: 3, items } }));
  expect(problem).toContain(
    'oldSelf cannot be used on the uncorrelatable portion of the schema within schema.properties',
  );
});

it('checks rules of an object although the rules of its parts do not compile', () => {
  const inner = { ...text, 'x-kubernetes-validations': [{ rule: 'self.b' }] };
  const found = problems(spec([{ rule: 'self.c > 1' }], { a: inner }));
  expect(found).toHaveLength(2);
  expect(found[1]).toContain(`${at}.rule: Invalid value: {"Rule":"self.c \\u003e 1",`);
  const malformed = { ...text, 'x-kubernetes-validations': [{ rule: '' }] };
  expect(problems(spec([{ rule: 'self.c > 1' }], { a: malformed }))).toHaveLength(1);
});
