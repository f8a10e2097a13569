import { type CheckedExpression } from '../check/checker';
import { type CallNode, type FoldNode, type Node } from '../syntax/nodes';
import { type CelType, unwrapOptional } from '../values/types';
import { sizeOf } from '../values/values';
import { anyOf, estimateCall, type Operand } from './call-estimates';
import { listCost, mapCost, structCost } from './factors';
import { fixed, product, type Range, sum, union, unlimited } from './ranges';

/** The size that values of a type may have, from the limits in a schema. */
export interface SizedType {
  readonly type: CelType;
  readonly maximumSize: number;
  readonly fields?: ReadonlyMap<string, SizedType>;
  readonly keys?: SizedType;
  /** The items of a list or the values of a map. */
  readonly items?: SizedType;
}

/** Where a value comes from. Undefined: from no variable; `unknown`: from a place that the schema does not describe. */
type Place = SizedType | 'unknown' | undefined;

interface Entries {
  readonly isList: boolean;
  readonly key: Range;
  readonly value: Range;
}

interface Local {
  readonly place: Place;
  readonly size: Range | undefined;
  readonly entries: Entries | undefined;
}

/** The greatest cost that an expression may have for values that fit the schema, as upstream estimates it. */
export function estimateCost(expression: CheckedExpression, root: SizedType): number {
  return new Estimator(expression, root).cost(expression.root).max;
}

class Estimator {
  private readonly costs = new Map<Node, Range>();
  private readonly places = new Map<Node, Place>();
  private readonly sizes = new Map<Node, Range>();
  private readonly entries = new Map<Node, Entries>();
  private readonly locals = new Map<string, Local[]>();

  constructor(
    private readonly expression: CheckedExpression,
    private readonly root: SizedType,
  ) {}

  cost(node: Node): Range {
    // Macros repeat parts of an expression.
    let cost = this.costs.get(node);
    if (cost === undefined) this.costs.set(node, (cost = this.costOf(node)));
    return cost;
  }

  private costOf(node: Node): Range {
    switch (node.kind) {
      case 'literal':
        return fixed(0);
      case 'ident': {
        const local = this.locals.get(node.name)?.at(-1);
        this.places.set(node, local === undefined ? this.root : local.place);
        return fixed(1);
      }
      case 'select': {
        const operand = this.cost(node.operand);
        if (node.isTest) return operand;
        this.places.set(
          node,
          this.step(this.places.get(node.operand), ({ fields }) => fields?.get(node.field)),
        );
        const kind = this.expression.types.get(node.operand)?.kind;
        return kind === 'map' || kind === 'struct' ? sum(operand, fixed(1)) : operand;
      }
      case 'call':
        return this.call(node);
      case 'list':
        this.entries.set(node, { isList: true, key: fixed(1), value: this.jointSize(node.items) });
        return sum(fixed(listCost), ...node.items.map((item) => this.cost(item)));
      case 'map': {
        const costs = node.entries.flatMap(({ key, value }) => [this.cost(key), this.cost(value)]);
        const [key, value] = (['key', 'value'] as const).map((part) =>
          this.jointSize(node.entries.map((entry) => entry[part])),
        ) as [Range, Range];
        this.entries.set(node, { isList: false, key, value });
        return sum(fixed(mapCost), ...costs);
      }
      case 'struct':
        return sum(fixed(structCost), ...node.entries.map(({ value }) => this.cost(value)));
      case 'fold':
        return node.range.kind === 'list' && node.condition.kind === 'literal' && node.condition.value === false
          ? this.binding(node)
          : this.fold(node);
    }
  }

  private typeOf(node: Node): CelType {
    const type = this.expression.types.get(node) ?? this.root.type;
    return unwrapOptional(type) ?? type;
  }

  /** A step from a place to one of its parts. What comes from no variable is taken for the root, as upstream does. */
  private step(place: Place, part: (type: SizedType) => SizedType | undefined): Place {
    if (place === undefined) return this.root;
    return place === 'unknown' ? place : (part(place) ?? 'unknown');
  }

  private jointSize(nodes: readonly Node[]): Range {
    if (nodes.length === 0) return fixed(0);
    for (const node of nodes) this.cost(node);
    return nodes.map((node) => this.size(node)).reduce(union);
  }

  private size(node: Node): Range {
    return this.knownSize(node) ?? unlimited;
  }

  private knownSize(node: Node): Range | undefined {
    const known = this.sizes.get(node);
    if (known !== undefined) return known;
    if (node.kind === 'literal') return fixed(sizeOf(node.value));
    if (node.kind === 'list') return fixed(node.items.length);
    if (node.kind === 'map') return fixed(node.entries.length);
    const place = this.places.get(node);
    if (place !== undefined && place !== 'unknown') return { min: 0, max: place.maximumSize };
    if (isScalar(this.expression.types.get(node))) return fixed(1);
    return node.kind === 'ident' ? this.locals.get(node.name)?.at(-1)?.size : undefined;
  }

  private entriesOf(node: Node): Entries | undefined {
    const known = this.entries.get(node);
    if (known !== undefined || node.kind !== 'ident') return known;
    return this.locals.get(node.name)?.at(-1)?.entries;
  }

  private call(node: CallNode): Range {
    const { name, target, args } = node;
    const costs = args.map((argument) => this.cost(argument));
    const [first = fixed(0), second = fixed(0), third = fixed(0)] = costs;
    if (name === '_&&_' || name === '_||_') {
      // The other operands are not evaluated if the first one determines the result.
      return { min: first.min, max: sum(...costs).max };
    }
    if (name === '_?_:_') {
      const [, yes, no] = args as readonly [Node, Node, Node];
      this.sizes.set(node, union(this.size(yes), this.size(no)));
      this.copyEntries(node, yes, no);
      return sum(first, union(second, third));
    }
    if (name === 'dyn') {
      const [value] = args as readonly [Node];
      const size = this.knownSize(value);
      if (size !== undefined) this.sizes.set(node, size);
      return sum(first, fixed(1));
    }
    const own = target === undefined ? fixed(0) : this.cost(target);
    const operands = (target === undefined ? args : [target, ...args]).map((operand) => this.operand(operand));
    const overloads = this.expression.overloads.get(node) ?? [];
    const { cost, size } = anyOf(overloads.map(({ id }) => estimateCall(name, id, operands)));
    if (size !== undefined) this.sizes.set(node, size);
    const [container] = args;
    if (name === '_[_]' && container !== undefined) {
      this.places.set(
        node,
        this.step(this.places.get(container), ({ items }) => items),
      );
      const { value } = this.entriesOf(container) ?? {};
      if (value !== undefined) this.sizes.set(node, value);
    }
    if (name === '_+_') this.copyEntries(node, args[0], args[1]);
    return sum(own, ...costs, cost);
  }

  private copyEntries(node: Node, a: Node | undefined, b: Node | undefined): void {
    const [left, right] = [a, b].map((one) => (one === undefined ? undefined : this.entriesOf(one)));
    if (left === undefined || right === undefined) return;
    const [key, value] = [union(left.key, right.key), union(left.value, right.value)];
    this.entries.set(node, { isList: left.isList, key, value });
  }

  private operand(node: Node): Operand {
    const type = this.expression.types.get(node) ?? this.root.type;
    const place = this.places.get(node);
    const [item] = type.parameters;
    const part = place === undefined ? undefined : this.step(place, ({ items }) => items);
    const size = part === undefined || part === 'unknown' ? unlimited : { min: 0, max: part.maximumSize };
    return {
      type,
      size: this.size(node),
      items: item === undefined ? undefined : { type: item, size },
      value: node.kind === 'literal' ? node.value : undefined,
    };
  }

  /** Runs a function while a variable of a macro is known. */
  private within<T>(variables: readonly (readonly [string, Local])[], run: () => T): T {
    for (const [name, local] of variables) this.locals.set(name, [...(this.locals.get(name) ?? []), local]);
    const result = run();
    for (const [name] of variables) this.locals.get(name)?.pop();
    return result;
  }

  private local(node: Node): Local {
    return { place: this.places.get(node), size: this.knownSize(node), entries: this.entriesOf(node) };
  }

  /** `optMap` evaluates its argument with a variable, and not in a loop. */
  private binding(node: FoldNode): Range {
    const before = sum(this.cost(node.range), this.cost(node.initial));
    const result = this.within([[node.accumulator, this.local(node.initial)]], () => this.cost(node.result));
    const size = this.knownSize(node.result);
    if (size !== undefined) this.sizes.set(node, size);
    return sum(before, result);
  }

  private fold(node: FoldNode): Range {
    const before = sum(this.cost(node.range), this.cost(node.initial));
    const [each, result] = this.within<readonly [Range, Range]>([[node.accumulator, this.local(node.initial)]], () => [
      this.within(this.variables(node), () => sum(this.cost(node.condition), this.cost(node.step))),
      this.cost(node.result),
    ]);
    const count = this.size(node.range);
    if (node.initial.kind === 'literal') this.sizes.set(node, fixed(1));
    else {
      this.sizes.set(node, count);
      const entries = this.entriesOf(node.step);
      if (entries !== undefined) this.entries.set(node, entries);
    }
    return sum(before, result, product(count, each));
  }

  private variables({ range, variable, second }: FoldNode): readonly (readonly [string, Local])[] {
    const entries = this.entriesOf(range);
    const isList = entries?.isList ?? this.typeOf(range).kind === 'list';
    const place = this.places.get(range);
    const keys: Local = {
      place: this.step(place, (type) => type.keys),
      size: entries?.key,
      entries: undefined,
    };
    const values: Local = { place: this.step(place, ({ items }) => items), size: entries?.value, entries: undefined };
    if (second === undefined) return [[variable, isList ? values : keys]];
    return [
      [variable, keys],
      [second, values],
    ];
  }
}

function isScalar(type: CelType | undefined): boolean {
  if (type === undefined) return false;
  const { kind } = unwrapOptional(type) ?? type;
  return ['bool', 'double', 'duration', 'int', 'timestamp', 'uint'].includes(kind);
}
