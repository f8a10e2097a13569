import fc from 'fast-check';
import { compileExpression, ExpressionError, toJson } from '../index';

const words = [
  ...['self', 'x', 'y', 'true', 'null', 'in', 'has', 'size', 'type', 'Object', 'b"\\xff"', 'r"a"', '"a"', "'\\u00e9'"],
  ...['0', '1', '2u', '1.5', '-', '!', '+', '*', '/', '%', '<', '==', '&&', '||', '?', ':', '.', '.?', ',', '[?'],
  ...['(', ')', '[', ']', '{', '}', '.all(x, ', '.map(x, ', '.filter(y, ', '.exists(x, y, ', '.optMap(x, ', '.size()'],
  ...[
    '.matches("(a*)*")',
    '.transformMap(x, y, ',
    '.sortBy(x, ',
    'self.list',
    'self.text',
    'duration("1h")',
    'lists.range(9)',
  ],
];
const self = { list: [3n, 1n, 2n], text: 'aaaa', map: { a: 1n, 'b.c': [null] }, none: null };
const settings = { seed: 20_260, numRuns: 500 };

/** @returns the JSON of the value, or undefined if the expression is refused or has no value */
function evaluate(source: string): unknown {
  try {
    return toJson(compileExpression(source, ['self']).evaluate({ self }));
  } catch (error) {
    if (error instanceof ExpressionError) return undefined;
    throw error;
  }
}

it('refuses or evaluates any text', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...words), { maxLength: 12 }), (parts) => void evaluate(parts.join(''))),
    settings,
  );
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => void evaluate(text)),
    settings,
  );
});

const tree = fc.letrec<{ node: string }>((tie) => ({
  node: fc.oneof(
    { depthSize: 'medium', withCrossShrink: true },
    fc.constantFrom(
      'self',
      'self.list',
      'self.text',
      'self.map',
      'self.none',
      'x',
      '1',
      '2.5',
      '"a"',
      '[]',
      '{}',
      'true',
    ),
    fc
      .tuple(tie('node'), fc.constantFrom('+', '-', '*', '/', '<', '==', '&&', '||', 'in'), tie('node'))
      .map(([a, operator, b]) => `(${a} ${operator} ${b})`),
    fc
      .tuple(tie('node'), fc.constantFrom('all', 'map', 'filter', 'exists_one', 'optMap', 'sortBy'), tie('node'))
      .map(([range, macro, body]) => `${range}.${macro}(x, ${body})`),
    fc.tuple(tie('node'), tie('node'), tie('node')).map(([a, b, c]) => `(${a} ? ${b} : ${c})`),
    fc.tuple(tie('node'), tie('node')).map(([a, b]) => `[${a}, ?${b}][0]`),
  ),
}));

it('evaluates any valid expression without a crash', () => {
  fc.assert(
    fc.property(tree.node, (source) => void evaluate(source)),
    settings,
  );
});

it.each([
  ['nested parentheses', '('.repeat(50_000)],
  ['a long sum', Array.from({ length: 20_000 }, () => '1').join('+')],
  ['a long chain of fields', `self${'.a'.repeat(20_000)}`],
  ['repeated targets of macros', `self.?a${'.optMap(x, x)'.repeat(100)}.hasValue()`],
  ['nested loops', 'lists.range(1000).all(a, lists.range(1000).all(b, lists.range(1000).all(c, a + b + c >= 0)))'],
  ['growing lists', `[1]${'.map(x, [x, x, x, x]).flatten()'.repeat(60)}.size() > 0`],
  ['doubling types', `[1]${'.map(x, {x: x})'.repeat(30)}.size() > 0`],
  ['doubling values', `[1]${'.map(x, dyn([x, x]))'.repeat(60)}.all(x, x == x)`],
  ['large sets', 'sets.contains(lists.range(90000), lists.range(90000))'],
  ['repeated copies of a list', '[lists.range(300000)].all(l, lists.range(50000).all(i, size(l + l) > 0))'],
  ['large patterns', `"a".matches("${'a{1000}'.repeat(3000)}")`],
  ['growing text', `"aaaaaaaa"${'.replace("a", "aaaaaaaa")'.repeat(60)}.size() > 0`],
])('limits the time and memory of %s', (_name, source) => {
  expect(evaluate(source)).toBeUndefined();
});
