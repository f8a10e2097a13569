import { compileJsonPath } from './json-path';

const object = {
  spec: {
    list: [
      { name: 'x', size: 1 },
      { name: 'y', size: 5 },
    ],
    'a.b': 1,
  },
  metadata: { annotations: { 'example.com/key': 'v' } },
  status: {
    conditions: [
      { type: 'Other', status: 'No' },
      { type: 'Ready', status: 'True' },
    ],
  },
};

it.each([
  ['.spec.list[0].name', ['x']],
  ['.spec.list[-1].name', ['y']],
  ['.spec.list[*].name', ['x', 'y']],
  ['.spec.list[0:1].name', ['x']],
  ['.spec.list[5].name', []],
  [`.spec['a.b']`, [1]],
  ['.spec.a\\.b', [1]],
  ['.metadata.annotations.example\\.com/key', ['v']],
  ['.status.conditions[?(@.type=="Ready")].status', ['True']],
  [`.status.conditions[?(@.type != 'Ready')].status`, ['No']],
  ['.spec.list[?(@.size > 2)].name', ['y']],
  ['.spec.missing.name', []],
])('%s finds %j', (path, expected) => {
  expect(compileJsonPath(path)?.(object)).toEqual(expected);
});

it('rejects malformed paths', () => {
  expect(compileJsonPath('.spec.list[')).toBeUndefined();
});
