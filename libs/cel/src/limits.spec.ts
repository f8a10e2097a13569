import { compileExpression, ExpressionError } from '../index';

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
  expect(() => compileExpression(source, ['self']).evaluate({ self: {} })).toThrow(ExpressionError);
});
