import { actualCost, costsByResult } from './cost/actual';
import { listCost, mapCost, structCost } from './cost/factors';
import { type Functions } from './functions/declarations';
import { type CallNode, type Entry, type FoldNode, keywords, type Node } from './syntax/nodes';
import { type CelMap, hasKey, isMap, keyOf, keysOf, Optional, typeName, TypeValue, valueOf } from './values/values';
import { maximumWeight, Weights } from './values/weights';

/** An evaluation that has become too expensive. */
export class CostLimitExceeded extends Error {
  override readonly name = 'CostLimitExceeded';
  override readonly message = 'operation cancelled: actual cost limit exceeded';
}

/** Variables of macros. */
interface Frame {
  readonly name: string;
  value: unknown;
  readonly outer: Frame | undefined;
}

/** An error in a step of `all` or `exists`. It counts only if no other step decides. */
class Failure {
  constructor(readonly error: RangeError) {}
}

const typeNames = new Set(
  'bool bytes double int list map null_type optional_type string type uint google.protobuf.Duration google.protobuf.Timestamp net.IP net.CIDR'.split(
    ' ',
  ),
);

/** About half a second. */
const maximumRead = 20_000_000;

/** Evaluates one expression once. */
export class Evaluation {
  /** In upstream's units. */
  cost = 0;
  private readonly weights = new Weights();
  /** The weights of all arguments so far. */
  private read = 0;

  constructor(
    private readonly functions: Functions,
    private readonly variables: Readonly<Record<string, unknown>>,
    private readonly limit: number,
  ) {}

  /** Throws `CostLimitExceeded`, or a RangeError with upstream's text if the expression has no value. */
  evaluate(node: Node, frame?: Frame): unknown {
    switch (node.kind) {
      case 'literal':
        return node.value;
      case 'ident':
        this.spend(1);
        return this.variable(node.name, frame);
      case 'select': {
        const operand = this.evaluate(node.operand, frame);
        if (node.isTest) return hasField(operand, node.field);
        this.spend(1);
        return fieldOf(operand, node.field);
      }
      case 'call':
        return this.call(node, frame);
      case 'list': {
        const items: unknown[] = [];
        for (const [index, item] of node.items.entries()) {
          const value = this.evaluate(item, frame);
          if (!node.optional.has(index)) items.push(value);
          else if (value instanceof Optional && value.hasValue) items.push(value.value);
        }
        this.spend(listCost);
        return this.made(items, items);
      }
      case 'map': {
        const map = new Map<unknown, unknown>();
        // As in cel-go, the last of repeated keys counts.
        for (const [key, value] of this.entries(node.entries, frame)) map.set(keyOf(key), value);
        this.spend(mapCost);
        return this.made(map, [...map].flat());
      }
      case 'struct': {
        this.spend(structCost);
        const struct = Object.fromEntries(this.entries(node.entries, frame) as Iterable<[string, unknown]>);
        return this.made(struct, Object.values(struct));
      }
      case 'fold':
        return this.fold(node, frame);
    }
  }

  private spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.limit) throw new CostLimitExceeded();
  }

  /** Stops before a collection grows beyond what could be compared or printed. */
  private made<T extends object>(collection: T, added: readonly unknown[]): T {
    if (this.weights.add(collection, added) > maximumWeight) throw new CostLimitExceeded();
    return collection;
  }

  private variable(name: string, frame: Frame | undefined): unknown {
    for (let own = frame; own !== undefined; own = own.outer) {
      if (own.name !== name) continue;
      if (own.value instanceof Failure) throw own.value.error;
      return own.value;
    }
    if (Object.hasOwn(this.variables, name)) return this.variables[name];
    if (typeNames.has(name)) return new TypeValue(name);
    throw new RangeError(`no such attribute(s): ${name}`);
  }

  private *entries(entries: readonly Entry[], frame: Frame | undefined): Generator<[unknown, unknown]> {
    for (const { key, value, isOptional } of entries) {
      const name = this.evaluate(key, frame);
      const given = this.evaluate(value, frame);
      if (!isOptional) yield [name, given];
      else if (given instanceof Optional && given.hasValue) yield [name, given.value];
    }
  }

  private call(node: CallNode, frame: Frame | undefined): unknown {
    const { name, target, args } = node;
    const [first, second, third] = args;
    if (first !== undefined) {
      switch (name) {
        case '_&&_':
          return this.decide(args, false, frame);
        case '_||_':
          return this.decide(args, true, frame);
        case '_?_:_': {
          const chosen = boolean(this.evaluate(first, frame)) ? second : third;
          return chosen === undefined ? undefined : this.evaluate(chosen, frame);
        }
        case '@not_strictly_false':
          return this.isNotFalse(first, frame);
        case '_?._':
          return optionalField(this.evaluate(first, frame), second?.kind === 'literal' ? String(second.value) : '');
        default:
      }
      if (target !== undefined && args.length === 1 && (name === 'or' || name === 'orValue')) {
        const own = this.evaluate(target, frame);
        if (!(own instanceof Optional)) throw new RangeError('no such overload');
        if (own.hasValue) return name === 'or' ? own : own.value;
        return this.evaluate(first, frame);
      }
    }
    const values = target === undefined ? [] : [this.evaluate(target, frame)];
    for (const argument of args) values.push(this.evaluate(argument, frame));
    if (node.isAppend === true) return this.append(values);
    if (name === '_[_]' && Array.isArray(values[0])) values[1] = listIndex(values[1]);
    const overload = this.functions.match(name, target !== undefined, values);
    if (overload === undefined) throw new RangeError('no such overload');
    const { id } = overload;
    // Expensive calls end before they run, if their arguments tell.
    if (!costsByResult.has(name)) this.spend(actualCost(name, id, values, undefined));
    this.read += this.weights.ofCall(name, values);
    if (this.read > maximumRead) throw new CostLimitExceeded();
    const result = overload.evaluate(...values);
    if (costsByResult.has(name)) this.spend(actualCost(name, id, values, result));
    return result;
  }

  /** `&&` and `||`: one operand decides, even if others have errors. */
  private decide(terms: readonly Node[], deciding: boolean, frame: Frame | undefined): boolean {
    let failure: RangeError | undefined;
    for (const term of terms) {
      try {
        if (boolean(this.evaluate(term, frame)) === deciding) return deciding;
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        failure ??= error;
      }
    }
    if (failure !== undefined) throw failure;
    return !deciding;
  }

  private isNotFalse(node: Node, frame: Frame | undefined): boolean {
    try {
      return this.evaluate(node, frame) !== false;
    } catch (error) {
      if (error instanceof RangeError) return true;
      throw error;
    }
  }

  /** Adds to the list or map that a macro makes. */
  private append([collection, key, value]: readonly unknown[]): unknown {
    this.spend(1);
    if (Array.isArray(collection)) {
      collection.push(...(key as readonly unknown[]));
      return this.made(collection, key as readonly unknown[]);
    }
    const map = collection as Map<unknown, unknown>;
    const added =
      isMap(key) && value === undefined ? keysOf(key).map((one) => [one, valueOf(key, one)]) : [[key, value]];
    for (const [name, content] of added) {
      if (map.has(keyOf(name))) throw new RangeError(`insert failed: key ${String(name)} already exists`);
      map.set(keyOf(name), content);
    }
    return this.made(map, added.flat());
  }

  private fold(node: FoldNode, outer: Frame | undefined): unknown {
    const range = this.evaluate(node.range, outer);
    if (!Array.isArray(range) && !isMap(range)) throw new RangeError('no such overload');
    const accumulator: Frame = { name: node.accumulator, value: this.evaluate(node.initial, outer), outer };
    const { step } = node;
    const absorbs = step.kind === 'call' && (step.name === '_&&_' || step.name === '_||_');
    for (const [first, second] of itemsOf(range, node.second !== undefined)) {
      let frame: Frame = { name: node.variable, value: first, outer: accumulator };
      if (node.second !== undefined) frame = { name: node.second, value: second, outer: frame };
      if (this.evaluate(node.condition, frame) !== true) break;
      try {
        accumulator.value = this.evaluate(step, frame);
      } catch (error) {
        if (!absorbs || !(error instanceof RangeError)) throw error;
        accumulator.value = new Failure(error);
      }
    }
    return this.evaluate(node.result, accumulator);
  }
}

function* itemsOf(range: unknown, hasTwo: boolean): Generator<readonly [unknown, unknown]> {
  if (Array.isArray(range)) {
    for (const [index, item] of range.entries()) yield hasTwo ? [BigInt(index), item] : [item, undefined];
  } else if (isMap(range)) for (const key of keysOf(range)) yield [key, hasTwo ? valueOf(range, key) : undefined];
}

/** A whole number of any type selects an item. */
function listIndex(value: unknown): bigint {
  const index = keyOf(value);
  if (typeof index === 'bigint') return index;
  throw new RangeError(
    typeof index === 'number'
      ? `unsupported index value ${index} in list`
      : `unsupported index type '${typeName(value)}' in list`,
  );
}

function boolean(value: unknown): boolean {
  if (typeof value !== 'boolean') throw new RangeError('no such overload');
  return value;
}

function fieldOf(operand: unknown, field: string): unknown {
  if (operand instanceof Optional) return optionalField(operand, field);
  if (!isMap(operand)) throw new RangeError('no such overload');
  const key = keyFor(operand, field);
  if (key === undefined) throw new RangeError(`no such key: ${field}`);
  return valueOf(operand, key);
}

/** The key of a field. Fields that are named like keywords may have escaped names: `__namespace__`. */
function keyFor(map: CelMap, field: string): string | undefined {
  if (hasKey(map, field)) return field;
  const escaped = `__${field}__`;
  return keywords.has(field) && hasKey(map, escaped) ? escaped : undefined;
}

function hasField(operand: unknown, field: string): boolean {
  if (operand instanceof Optional) return operand.hasValue && hasField(operand.value, field);
  if (!isMap(operand)) throw new RangeError('no such overload');
  return keyFor(operand, field) !== undefined;
}

function optionalField(operand: unknown, field: string): Optional {
  if (operand instanceof Optional) return operand.hasValue ? optionalField(operand.value, field) : Optional.none;
  const key = isMap(operand) ? keyFor(operand, field) : undefined;
  return key === undefined ? Optional.none : Optional.of(valueOf(operand as CelMap, key));
}
