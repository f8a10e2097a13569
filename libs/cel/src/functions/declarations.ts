import { appendTo } from '#machinery';
import { type CelType, parseType, splitTypes } from '../values/types';
import { Extension, isMap, Optional, typeName } from '../values/values';

/** One form of a function. */
export interface Overload {
  /** Upstream's name, by which costs depend on it. */
  readonly id: string;
  readonly isMember: boolean;
  /** A member function has its target first. */
  readonly parameters: readonly CelType[];
  readonly result: CelType;
  /** Names of the type parameters. */
  readonly variables: readonly string[];
  /** Whether it takes these values. */
  accepts(values: readonly unknown[]): boolean;
  /** Throws a `RangeError` with upstream's text. */
  evaluate(...values: readonly unknown[]): unknown;
}

type Evaluate<A extends readonly unknown[]> = (...values: A) => unknown;

/** The functions that expressions can call. */
export class Functions {
  private readonly byName = new Map<string, Overload[]>();
  /** The form that was called last, which is often called again. */
  private readonly recent = new Map<string, Overload>();

  /** Declares a function, `size(list<A>): int`, or a member, `(string).size(): int`, under upstream's overload ID. */
  add<A extends readonly unknown[]>(signature: string, id: string, evaluate: Evaluate<A>): this {
    const match = /^(?:\((.+?)\)\.)?([^(]+)\((.*)\): (.+)$/.exec(signature);
    if (match === null) throw new TypeError(`invalid signature ${signature}`);
    const [, target, name = '', inner = '', result = ''] = match;
    const parameters = [...(target === undefined ? [] : [target]), ...splitTypes(inner)].map(parseType);
    const tests = parameters.map(testOf);
    const overload: Overload = {
      id,
      isMember: target !== undefined,
      parameters,
      result: parseType(result),
      variables: [...new Set(signature.match(/\b[A-Z]\b/g) ?? [])],
      accepts: (values) => values.length === tests.length && tests.every((test, index) => test(values[index])),
      evaluate,
    };
    appendTo(this.byName, name, overload);
    return this;
  }

  /** The form of a function that takes the values. A member function has its target first. */
  match(name: string, isMember: boolean, values: readonly unknown[]): Overload | undefined {
    const last = this.recent.get(name);
    if (last?.isMember === isMember && last.accepts(values)) return last;
    const found = this.byName.get(name)?.find((one) => one.isMember === isMember && one.accepts(values));
    if (found !== undefined) this.recent.set(name, found);
    return found;
  }

  /** All forms of a function. Undefined if there is none. */
  find(name: string): readonly Overload[] | undefined {
    return this.byName.get(name);
  }
}

type Test = (value: unknown) => boolean;

function testOf({ kind, name }: CelType): Test {
  switch (kind) {
    case 'dyn':
    case 'parameter':
      return () => true;
    case 'list':
      return (value) => Array.isArray(value);
    case 'map':
      return isMap;
    case 'duration':
    case 'timestamp': {
      const full = `google.protobuf.${kind === 'duration' ? 'Duration' : 'Timestamp'}`;
      return (value) => typeName(value) === full;
    }
    case 'opaque':
    case 'struct':
      if (name === 'optional_type') return (value) => value instanceof Optional;
      return (value) => value instanceof Extension && value.typeName === name;
    default:
      return (value) => typeName(value) === name;
  }
}
