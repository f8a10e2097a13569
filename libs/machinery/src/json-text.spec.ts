import { duplicatesIn } from './body';
import { JsonSyntaxError } from './json-reader';
import { decodeFrozenJson, decodeJson, encodeJson } from './json-text';
import { parseJson } from './parse-json';

describe('parseJson', () => {
  it.each([
    ['', 'unexpected end of JSON input'],
    ['garbage', "invalid character 'g' looking for beginning of value"],
    ['{"a" 1}', "invalid character '1' after object key"],
    ['{"a":1 "b"}', "invalid character '\"' after object key:value pair"],
    ['{a:1}', "invalid character 'a' looking for beginning of object key string"],
    ['[1 2]', "invalid character '2' after array element"],
    ['{} x', "invalid character 'x' after top-level value"],
    ['tru3', "invalid character '3' in literal true (expecting 'e')"],
    ['"a\nb"', "invalid character '\\n' in string literal"],
    ['"\\x"', "invalid character 'x' in string escape code"],
    ['-x', "invalid character 'x' in numeric literal"],
    ['1.x', "invalid character 'x' after decimal point in numeric literal"],
    ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
  ])('rejects %j: %s', (text, message) => {
    expect(() => parseJson(text)).toThrow(JsonSyntaxError);
    expect(() => parseJson(text)).toThrow(message);
  });

  it('finds duplicate keys in strings with escapes', () => {
    expect(duplicatesIn(parseJson('{"a\\"":"x:","l":[{"b":1, "b" :2}],"a\\"":1,"a\\"":2}'))).toEqual([
      'duplicate field "l[0].b"',
      'duplicate field "a\\""',
    ]);
  });
});

describe('integers beyond 2^53', () => {
  it.each([
    '9007199254740993',
    '-9007199254740993',
    '9223372036854775807',
    '-9223372036854775808',
    '3546343826724305833',
  ])('keep their digits: %s', (digits) => {
    const text = `{"a":[${digits},{"b":${digits}}],"c":1,"d":0.5}`;
    const value = { a: [BigInt(digits), { b: BigInt(digits) }], c: 1, d: 0.5 };
    expect(parseJson(text).value).toEqual(value);
    expect(decodeJson(text)).toEqual(value);
    expect(decodeFrozenJson(text)).toEqual(value);
    expect(encodeJson(value)).toBe(text);
  });

  it('stay numbers up to 2^53, and outside 64 bits are written as doubles', () => {
    expect(decodeJson('[9007199254740991,1e300]')).toEqual([9007199254740991, 1e300]);
    expect(encodeJson(decodeJson('[123456789012345678901234567890]'))).toBe('[1.2345678901234568e+29]');
  });

  it('are written with the layout of JSON.stringify', () => {
    const value = { a: [1, { b: 'x', c: undefined }, [], {}, null, undefined], d: { e: true } };
    for (const indent of [0, 1, 2]) {
      const exact = encodeJson({ ...value, f: 2n ** 60n }, indent);
      expect(exact).toBe(JSON.stringify({ ...value, f: '#' }, undefined, indent).replace('"#"', String(2n ** 60n)));
    }
    expect(() =>
      encodeJson({
        toJSON: () => {
          throw new Error('of the caller');
        },
      }),
    ).toThrow('of the caller');
  });

  it('do not prevent freezing, preparing or depth limits', () => {
    const frozen = decodeFrozenJson<{ a: object; b?: number }>('{"a":{"c":9007199254740993}}', {
      prepare: (value) => (value.b = 1),
    });
    expect(frozen).toEqual({ a: { c: 9007199254740993n }, b: 1 });
    expect([Object.isFrozen(frozen), Object.isFrozen(frozen.a)]).toEqual([true, true]);
    expect(() => decodeFrozenJson('[[[]]]', { depthLimit: 2 })).toThrow(RangeError);
  });
});
