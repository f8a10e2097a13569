import { isMap, Optional } from './values';

/** Functions whose time does not depend on the size of their arguments. */
const constantTime = new Set(['_[_]', '_[?_]', 'dyn', 'type', 'hasValue', 'value', 'first', 'last', 'optional.of']);
/** Stands for an object of the API, whose fields may be computed on demand. */
const objectWeight = 10;
const charactersPerUnit = 16;
/** The weight of the largest value: two million items, or 32 million characters. */
export const maximumWeight = 2_000_000;

/**
 * Measures values with all their parts. Upstream's costs only count the top level, but `[x, x]` doubles a value at a
 * fixed cost, and comparing or printing the result takes as long as it is large.
 */
export class Weights {
  private readonly known = new WeakMap<object, number>();

  of(value: unknown): number {
    if (typeof value === 'string' || value instanceof Uint8Array) return 1 + value.length / charactersPerUnit;
    if (typeof value !== 'object' || value === null) return 1;
    if (value instanceof Optional) return value.hasValue ? this.of(value.value) : 1;
    const known = this.known.get(value);
    if (known !== undefined) return known;
    if (Array.isArray(value)) return this.add(value, value);
    if (value instanceof Map) return this.add(value, [...value.keys(), ...value.values()]);
    return isMap(value) ? objectWeight : 1;
  }

  /** Records that a collection has these parts, in addition to those recorded before. @returns its weight */
  add(collection: object, parts: readonly unknown[]): number {
    let weight = this.known.get(collection) ?? 1;
    for (const part of parts) weight += this.of(part);
    this.known.set(collection, weight);
    return weight;
  }

  /** How much of its arguments a call may read. */
  ofCall(name: string, values: readonly unknown[]): number {
    const [first, second] = values;
    if (constantTime.has(name) || (name === 'size' && typeof first !== 'string')) return 0;
    if (name === '@in' && !Array.isArray(second)) return 0;
    if (name === '_==_' || name === '_!=_') return Math.min(this.of(first), this.of(second));
    if (name === 'distinct' && Array.isArray(first)) return first.length * this.of(first);
    if (name.startsWith('sets.') && Array.isArray(first)) return first.length * this.of(second);
    return values.reduce<number>((sum, value) => sum + this.of(value), 0);
  }
}

/** Call it before creating a string that may be far larger than the arguments. @throws RangeError */
export function checkLength(length: number): void {
  if (length > maximumWeight * charactersPerUnit) throw new RangeError('operation cancelled: result is too large');
}
