import { checkTypes, compileExpression, ExpressionError, listOf, mapOf, structOf, toJson, types } from '../index';

const evaluate = (source: string, variables: Readonly<Record<string, unknown>> = {}): unknown =>
  compileExpression(source, Object.keys(variables)).evaluate(variables);
const self = {
  min: 1n,
  ratio: 1.5,
  name: 'web',
  tags: ['t-a', 'b'],
  labels: { app: 'web' },
  none: null,
  list: [{ name: 'x' }, { name: {} }],
};

it.each([
  ['self.min <= 5 && self.min + 1 == 2'],
  ['self.ratio > 1'],
  ['has(self.name) && !has(self.other)'],
  ['self.tags.exists(tag, tag.startsWith("t-"))'],
  ['self.?other.orValue("x") == "x"'],
  ['"app" in self.labels'],
  ['self.none == null'],
  ['has(self.list[0].name) && !has(self.list[0].other) && !has(self.list[1].name.first)'],
  ['self.?name.optMap(name, name + "s").orValue("") == "webs" && !self.?other.optMap(name, name + "s").hasValue()'],
  [
    'self.labels.all(key, value, key == "app" && value == "web") && [3, 4].exists(index, value, index == 1 && value == 4)',
  ],
  [
    'self.tags.transformMap(index, tag, tag + "!") == {0: "t-a!", 1: "b!"} && [1, 2].transformList(i, v, v > 1, i) == [1]',
  ],
  ['[1, 0].exists(x, 1 / x == 1) && !(false && self.other)'],
  ['[{"a": 2}, {"a": 1}].sortBy(x, x.a)[0].a == 1 && [3, 1].sort() == [1, 3] && [[1], [2]].flatten() == [1, 2]'],
  ['semver("1.2.3").isGreaterThan(semver("1.2.3-rc.1")) && semver("v1.2", true).minor() == 2 && !isSemver("1.2")'],
  ['type(self.min) == int && type(self.name) == string && type(self.ratio) != int'],
  ['[3, 1, 2].max() == 3 && [1, 2].sum() == 3 && [1, 2, 2].isSorted()'],
  ['self.tags.indexOf("b") == 1 && self.tags.lastIndexOf("c") == -1'],
  ['sets.contains(self.tags, ["b"]) && sets.equivalent([1, 2], [2, 1, 1]) && !sets.intersects([1], [2])'],
  ['"a-b-c".replace("-", "+", 1) == "a+b-c" && "abc".charAt(1) == "b" && "a,b".split(",") == ["a", "b"]'],
  ['"%s has %d (%.1f, %x)".format(["x", 3, 1.25, 255]) == "x has 3 (1.2, ff)"'],
  ['"a1b22".findAll("[0-9]+") == ["1", "22"] && "a1b22".find("[0-9]+") == "1"'],
  ['quantity("500m").isLessThan(quantity("1")) && quantity("1Ki").asInteger() == 1024'],
  ['quantity("1").add(1).compareTo(quantity("2")) == 0 && !isQuantity("x")'],
  ['cidr("10.0.0.0/8").containsIP("10.1.2.3") && !cidr("10.0.0.0/8").containsIP(ip("11.0.0.1"))'],
  ['cidr("10.1.2.3/8").masked() == cidr("10.0.0.0/8") && cidr("10.1.2.3/8").ip() != ip("10.1.2.4")'],
  ['ip("::1").isLoopback() && ip("::1").family() == 6 && !isIP("10.1")'],
  ['url("https://example.com:8080/a?b=c").getPort() == "8080" && !isURL("x")'],
  ['format.named("uuid").value().validate("x").hasValue() && !format.named("x").hasValue()'],
  ['!format.dns1123Label().validate("web").hasValue() && format.dns1123Label().validate("A").hasValue()'],
  ['duration("1h") > duration("59m") && timestamp("2026-01-01T00:00:00Z").getFullYear() == 2026'],
])('%s', (source) => {
  expect(evaluate(source, { self })).toBe(true);
});

it.each([
  ['self.max > 1', 'no such key: max'],
  ['self.min / 0 == 1', 'division by zero'],
  ['self.name.matches("(")', 'error parsing regexp'],
])('%s fails with: %s', (source, message) => {
  const expression = compileExpression(source, ['self']);
  expect(() => expression.evaluate({ self })).toThrow(ExpressionError);
  expect(() => expression.evaluate({ self })).toThrow(message);
});

it('creates the objects of mutating policies', () => {
  const source = `Object{metadata: Object.metadata{labels: {"a": "Object{b: 1}"}}, spec: self.min > 0 ? Object.spec{count: size([1, 2])} : Object.spec{}}`;
  expect(toJson(evaluate(source, { self }))).toEqual({
    metadata: { labels: { a: 'Object{b: 1}' } },
    spec: { count: 2 },
  });
  expect(toJson(evaluate(`[JSONPatch{op: "add", path: "/data/" + jsonpatch.escapeKey("a/b"), value: 'x'}]`))).toEqual([
    { op: 'add', path: '/data/a~1b', value: 'x' },
  ]);
});

const declared = structOf(
  'Widget',
  new Map([
    ['size', types.int],
    ['name', types.string],
    ['tags', listOf(types.string)],
    ['labels', mapOf(types.string, types.string)],
  ]),
);

it.each([
  [
    'self.size == "x"',
    "1:11: found no matching overload for '_==_' applied to '(int, string)'\n | self.size == \"x\"\n | ..........^",
  ],
  ['self.nope == 1', "1:5: undefined field 'nope'\n | self.nope == 1\n | ....^"],
  [
    'self.tags.all(tag, tag)',
    "1:20: expected type 'bool' but found 'string'\n | self.tags.all(tag, tag)\n | ...................^",
  ],
  ['self.name.foo()', "1:14: undeclared reference to 'foo' (in container '')\n | self.name.foo()\n | .............^"],
  ['has(self)', '1:5: invalid argument to has() macro\n | has(self)\n | ....^'],
  ['self.name.matches("(")', '1:19: invalid matches argument\n | self.name.matches("(")\n | ..................^'],
  ['(self.size == 1', "1:16: Syntax error: missing ')' at '<EOF>'\n | (self.size == 1\n | ...............^"],
])('describes the problem of %s as upstream does', (source, problem) => {
  const check = (): unknown => checkTypes(source, { variables: new Map([['self', declared]]) });
  expect(check).toThrow(ExpressionError);
  expect(check).toThrow(`ERROR: <input>:${problem}`);
});

it('stops evaluations that become too expensive', () => {
  const list = Array.from({ length: 2000 }, (_, index) => BigInt(index));
  const meter = { spent: 0 };
  const expression = compileExpression('self.all(a, self.all(b, a + b >= 0))', ['self']);
  expect(() => expression.evaluate({ self: list }, meter)).toThrow('operation cancelled: actual cost limit exceeded');
  expect(meter.spent).toBeLessThan(1_100_000);
});

it('knows which variables an expression uses', () => {
  const expression = compileExpression('self.all(item, item == oldSelf)', ['self', 'oldSelf']);
  expect(['oldSelf', 'other'].map((name) => expression.uses(name))).toEqual([true, false]);
});

it('matches patterns in linear time', () => {
  // A backtracking engine would not finish.
  expect(evaluate('self.matches("^(a+)+$")', { self: `${'a'.repeat(5000)}b` })).toBe(false);
});
