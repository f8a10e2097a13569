import { type JsonValue } from '#machinery';
import { applyDefaults } from './defaults';

const schema = {
  type: 'object',
  properties: {
    spec: {
      type: 'object',
      default: {},
      properties: {
        size: { type: 'integer', default: 3 },
        maybe: { type: 'string', nullable: true, default: 'm' },
        plain: { type: 'string' },
        items: { type: 'array', items: { type: 'object', properties: { n: { type: 'integer', default: 1 } } } },
        map: { type: 'object', additionalProperties: { type: 'integer', default: 7 } },
      },
    },
  },
};

it.each<[string, JsonValue, JsonValue]>([
  ['absent fields, also in defaults', {}, { spec: { size: 3, maybe: 'm' } }],
  ['null in fields that are not nullable', { spec: { size: null, maybe: null } }, { spec: { size: 3, maybe: null } }],
  [
    'elements',
    { spec: { maybe: 'x', items: [{}, { n: 5 }] } },
    { spec: { size: 3, maybe: 'x', items: [{ n: 1 }, { n: 5 }] } },
  ],
  ['null in maps', { spec: { maybe: 'x', map: { a: null } } }, { spec: { size: 3, maybe: 'x', map: { a: 7 } } }],
])('sets defaults for %s', (_, value, expected) => {
  applyDefaults(value, schema);
  expect(value).toEqual(expected);
});

it('removes null without a default', () => {
  const value = { spec: { plain: null, size: 1, maybe: 'x' } };
  applyDefaults(value, schema);
  expect(value).toEqual({ spec: { size: 1, maybe: 'x' } });
});

it('does not share the values of defaults', () => {
  const [one, two] = [{ spec: { size: 0 } }, {}] as [{ spec: { size: number } }, { spec?: { size: number } }];
  applyDefaults(two, schema);
  two.spec!.size = 9;
  const third = {} as typeof two;
  applyDefaults(third, schema);
  expect([one.spec.size, third.spec!.size]).toEqual([0, 3]);
});

it('stops when the defaults are larger than any stored object', () => {
  const list = { type: 'array', items: { type: 'object', properties: { text: { default: 'x'.repeat(1000) } } } };
  const items = (length: number): JsonValue => Array.from({ length }, () => ({}));
  expect(applyDefaults(items(3000), list)).toBe(true);
  const value = items(50_000);
  expect(applyDefaults(value, list)).toBe(false);
  expect(JSON.stringify(value).length).toBeLessThan(4 << 20);
});
