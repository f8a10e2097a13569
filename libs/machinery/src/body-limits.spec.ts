import { maximumEntries, maximumValues, requireBoundedGrowth } from './body-limits';
import { parseJson } from './parse-json';
import { parseYaml } from './yaml-text';

const list = (length: number): number[] => Array<number>(length).fill(1);
const map = (keys: number): object => Object.fromEntries(list(keys).map((_, index) => [`f:${index}`, {}]));

describe('a JSON body', () => {
  it('may have as many values and keys as the limits say, and no more', () => {
    expect(parseJson(JSON.stringify(list(maximumValues - 1))).value).toHaveLength(maximumValues - 1);
    expect(() => parseJson(JSON.stringify(list(maximumValues)))).toThrow('limit is 100000 values');
    expect(parseJson(JSON.stringify(map(maximumEntries))).value).toHaveProperty('f:0');
    expect(() => parseJson(JSON.stringify(map(maximumEntries + 1)))).toThrow('limit is 25000 keys in one map');
  });

  it('may have as many objects in a list as keys in a map', () => {
    const objects = (count: number): string => JSON.stringify(list(count).map((a) => ({ a })));
    expect(parseJson(objects(maximumEntries)).value).toHaveLength(maximumEntries);
    expect(() => parseJson(objects(maximumEntries + 1))).toThrow('or objects in one list');
  });

  it('has no values in its strings', () => {
    const text = '[{,:\\"'.repeat(maximumValues);
    expect(parseJson(JSON.stringify({ text })).value).toEqual({ text });
  });

  it('has room for the managedFields that the server adds', () => {
    const object = { fieldsV1: map(2 * maximumEntries), items: list(maximumValues * 0.9) };
    expect(parseJson(JSON.stringify(object)).value).toHaveProperty('items');
  });

  it('has no numbers that would be stored as null', () => {
    expect(() => parseJson('[1e999]')).toThrow('cannot unmarshal number 1e999 into Go value of type float64');
  });
});

describe('a YAML body', () => {
  it('cannot multiply a long string with aliases', () => {
    expect(() => parseYaml(`a: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(40)}]`)).toThrow('excessive aliasing');
  });

  it('gets at most 100 messages about duplicate keys', () => {
    expect(parseYaml('a: 1\n'.repeat(500)).yamlDuplicates).toHaveLength(100);
  });
});

describe('a patched object', () => {
  it('cannot grow beyond twice the limits', () => {
    expect(() => requireBoundedGrowth(list(2 * maximumValues), [])).toThrow(
      'limit for a patched object is 200000 values',
    );
  });

  it('can still be changed if it was stored beyond them', () => {
    expect(() => requireBoundedGrowth(list(3 * maximumValues + 1), list(3 * maximumValues))).not.toThrow();
  });

  it('cannot be nested more deeply than a body', () => {
    const deep = list(1001).reduce<unknown>((inner) => [inner], 1);
    expect(() => requireBoundedGrowth(deep, [])).toThrow('limit is 1000 levels of nesting');
  });
});
