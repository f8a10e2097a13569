import { checkInt, checkUint, Uint } from '../values/numbers';
import { Duration } from '../values/times';
import { compare, equals, Optional, typeName } from '../values/values';
import { type Functions } from './declarations';

type List = readonly unknown[];

const comparable = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];
const summable = { int: 0n, uint: new Uint(0n), double: 0, duration: new Duration(0n) };

/** The functions of lists that Kubernetes adds, and the functions of cel-go's extensions for lists and sets. */
export function addLists(functions: Functions): void {
  for (const type of comparable) {
    functions
      .add(`(list<${type}>).isSorted(): bool`, `list_${type}_is_sorted_bool`, isSorted)
      .add(`(list<${type}>).min(): ${type}`, `list_${type}_min_${type}`, (list: List) => extreme(list, 'min', -1))
      .add(`(list<${type}>).max(): ${type}`, `list_${type}_max_${type}`, (list: List) => extreme(list, 'max', 1))
      .add(`(list<${type}>).sort(): list<${type}>`, `list_${type}_sort`, (list: List) => sortBy(list, list))
      .add(`(list<A>).@sortByAssociatedKeys(list<${type}>): list<A>`, `list_${type}_sortByAssociatedKeys`, sortBy);
  }
  for (const [type, zero] of Object.entries(summable)) {
    functions.add(`(list<${type}>).sum(): ${type}`, `list_${type}_sum_${type}`, (list: List) => list.reduce(add, zero));
  }
  functions
    .add('(list<A>).indexOf(A): int', 'list_a_index_of_int', (list: List, wanted: unknown) =>
      BigInt(list.findIndex((value) => equals(value, wanted))),
    )
    .add('(list<A>).lastIndexOf(A): int', 'list_a_last_index_of_int', (list: List, wanted: unknown) =>
      BigInt(list.findLastIndex((value) => equals(value, wanted))),
    )
    .add('(list<A>).slice(int, int): list<A>', 'list_slice', slice)
    .add('(list<list<A>>).flatten(): list<A>', 'list_flatten', (list: List) => flatten(list, 1n))
    .add('(list<dyn>).flatten(int): list<dyn>', 'list_flatten_int', flatten)
    .add('lists.range(int): list<int>', 'lists_range', range)
    .add('(list<A>).reverse(): list<A>', 'list_reverse', (list: List) => [...list].reverse())
    .add('(list<A>).distinct(): list<A>', 'list_distinct', (list: List) =>
      list.filter((value, index) => list.findIndex((other) => equals(other, value)) === index),
    )
    .add('(list<A>).first(): optional<A>', 'list_first', (list: List) =>
      list.length === 0 ? Optional.none : Optional.of(list[0]),
    )
    .add('(list<A>).last(): optional<A>', 'list_last', (list: List) =>
      list.length === 0 ? Optional.none : Optional.of(list.at(-1)),
    )
    .add('sets.contains(list<A>, list<A>): bool', 'list_sets_contains_list', contains)
    .add(
      'sets.equivalent(list<A>, list<A>): bool',
      'list_sets_equivalent_list',
      (a: List, b: List) => contains(a, b) && contains(b, a),
    )
    .add('sets.intersects(list<A>, list<A>): bool', 'list_sets_intersects_list', (a: List, b: List) =>
      a.some((value) => contains(b, [value])),
    );
}

function contains(list: List, part: List): boolean {
  return part.every((wanted) => list.some((value) => equals(value, wanted)));
}

function isSorted(list: List): boolean {
  return list.every((value, index) => index === 0 || (compare(list[index - 1], value) ?? 1) <= 0);
}

function extreme(list: List, name: string, direction: -1 | 1): unknown {
  if (list.length === 0) throw new RangeError(`${name} called on empty list`);
  return list.reduce((best, value) => ((compare(value, best) ?? 0) * direction > 0 ? value : best));
}

function add(a: unknown, b: unknown): unknown {
  if (typeof a === 'bigint' && typeof b === 'bigint') return checkInt(a + b);
  if (a instanceof Uint && b instanceof Uint) return checkUint(a.value + b.value);
  if (a instanceof Duration && b instanceof Duration) return new Duration(checkInt(a.nanos + b.nanos));
  if (typeof a === 'number' && typeof b === 'number') return a + b;
  throw new RangeError('no such overload');
}

function sortBy(list: List, keys: List): List {
  const [first] = keys;
  if (keys.some((key) => typeName(key) !== typeName(first))) {
    throw new RangeError('list elements must have the same type');
  }
  return list
    .map((value, index) => ({ value, key: keys[index] }))
    .sort((a, b) => compare(a.key, b.key) ?? 0)
    .map(({ value }) => value);
}

function slice(list: List, start: bigint, end: bigint): List {
  const problem =
    start < 0n || end < 0n
      ? 'negative indexes not supported'
      : start > end
        ? 'start index must be less than or equal to end index'
        : end > list.length
          ? `list is length ${list.length}`
          : undefined;
  if (problem !== undefined) throw new RangeError(`cannot slice(${start}, ${end}), ${problem}`);
  return list.slice(Number(start), Number(end));
}

function flatten(list: List, levels: bigint): List {
  if (levels < 0n) throw new RangeError('level must be non-negative');
  if (levels === 0n) return list;
  return list.flatMap((item) => (Array.isArray(item) ? flatten(item, levels - 1n) : [item]));
}

/** What a call may cost at most, which is reached long before the memory is. */
const maximumRange = 1_000_000n;

function range(count: bigint): List {
  if (count > maximumRange) throw new RangeError('operation cancelled: actual cost limit exceeded');
  return Array.from({ length: Math.max(0, Number(count)) }, (_, index) => BigInt(index));
}
