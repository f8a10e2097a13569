import { chargeValidation } from '#machinery';
import { type Functions, type Overload } from '../functions/declarations';
import {
  type CallNode,
  type FoldNode,
  type IdentNode,
  keywords,
  type ListNode,
  type MapNode,
  type Node,
  type SelectNode,
  type StructNode,
} from '../syntax/nodes';
import { CompilationError, type Problem } from '../syntax/problems';
import {
  type CelType,
  formatType,
  isDyn,
  listOf,
  mapOf,
  optionalOf,
  parseType,
  types,
  typeOf,
  unwrapOptional,
} from '../values/types';
import { typeName } from '../values/values';
import { areAssignable, isAssignable, mostGeneral, substitute, Substitutions, TooComplexError } from './assignability';
import { literalProblems } from './literals';

/** What is known about the parts of an expression. */
export interface CheckedExpression {
  readonly root: Node;
  readonly type: CelType;
  readonly types: ReadonlyMap<Node, CelType>;
  /** The forms of a function that a call may use. */
  readonly overloads: ReadonlyMap<Node, readonly Overload[]>;
}

export interface CheckOptions {
  readonly source: string;
  readonly variables: ReadonlyMap<string, CelType>;
  readonly functions: Functions;
  /** The type of objects that the expression creates. Undefined if it must not. */
  readonly objectType?: (name: string) => CelType | undefined;
  /** False if the variables have types that the checker does not know. Default true. */
  readonly checksLiterals?: boolean;
  /** Whether the macro `cel.bind` is known, as in device selectors. Default false. */
  readonly hasBindings?: boolean;
}

/** Names of types are values, too: `type(x) == string`. */
const typeNames: Readonly<Record<string, CelType>> = {
  bool: types.bool,
  bytes: types.bytes,
  double: types.double,
  int: types.int,
  list: listOf(types.dyn),
  map: mapOf(types.dyn, types.dyn),
  null_type: types.null,
  optional_type: optionalOf(types.dyn),
  string: types.string,
  type: types.type,
  uint: types.uint,
  'net.CIDR': parseType('net.CIDR'),
  'net.IP': parseType('net.IP'),
  'google.protobuf.Duration': types.duration,
  'google.protobuf.Timestamp': types.timestamp,
};

/** The densest ordinary expressions, chains of comparisons, take about 50 steps for each character. */
const stepsPerCharacter = 200;
const maximumSteps = 3_000_000;

/** @throws CompilationError with all problems, in upstream's words */
export function checkExpression(root: Node, options: CheckOptions): CheckedExpression {
  const found = new Substitutions(Math.min(5000 + stepsPerCharacter * options.source.length, maximumSteps));
  try {
    return new Checker(options, found).run(root);
  } catch (error) {
    if (!(error instanceof TooComplexError)) throw error;
    throw new CompilationError(options.source, [
      { at: root.at, message: 'the types of the expression are too complex' },
    ]);
  } finally {
    chargeValidation(5 * found.steps);
  }
}

class Checker {
  private readonly types = new Map<Node, CelType>();
  private readonly overloads = new Map<Node, readonly Overload[]>();
  private readonly problems: Problem[] = [];
  private readonly scopes: Map<string, CelType>[] = [];
  private unknowns = 0;

  constructor(
    private readonly options: CheckOptions,
    private readonly found: Substitutions,
  ) {}

  run(root: Node): CheckedExpression {
    this.check(root);
    for (const [node, type] of this.types) this.types.set(node, substitute(this.found, type, types.dyn));
    if (this.problems.length === 0 && this.options.checksLiterals !== false) {
      this.problems.push(...literalProblems(root, (node) => this.types.get(node) ?? types.dyn));
    }
    if (this.problems.length > 0) throw new CompilationError(this.options.source, this.problems);
    return { root, type: this.types.get(root) ?? types.dyn, types: this.types, overloads: this.overloads };
  }

  private check(node: Node): CelType {
    // Macros repeat parts of an expression.
    let type = this.types.get(node);
    if (type === undefined) this.types.set(node, (type = this.typeOf(node)));
    return type;
  }

  private typeOf(node: Node): CelType {
    switch (node.kind) {
      case 'literal':
        return node.value === null ? types.null : (typeNames[typeName(node.value)] ?? types.dyn);
      case 'ident':
        return this.ident(node);
      case 'select':
        return this.select(node);
      case 'call':
        return this.call(node);
      case 'list':
        return this.list(node);
      case 'map':
        return this.map(node);
      case 'struct':
        return this.struct(node);
      case 'fold':
        return this.fold(node);
    }
  }

  private report(at: number, message: string): CelType {
    this.problems.push({ at, message });
    return types.error;
  }

  private undeclared(at: number, name: string): CelType {
    return this.report(at, `undeclared reference to '${name}' (in container '')`);
  }

  private mismatch(at: number, expected: CelType, given: CelType): CelType {
    return this.report(at, `expected type '${this.show(expected)}' but found '${this.show(given)}'`);
  }

  private show(type: CelType): string {
    return formatType(substitute(this.found, type, types.dyn));
  }

  private ident({ name, at }: IdentNode): CelType {
    const scope = this.scopes.findLast((one) => one.has(name));
    const type = scope?.get(name) ?? this.options.variables.get(name);
    if (type !== undefined) return type;
    const named = Object.hasOwn(typeNames, name) ? typeNames[name] : undefined;
    return named === undefined ? this.undeclared(at, name) : typeOf(named);
  }

  private select({ operand, field, isTest, at }: SelectNode): CelType {
    const type = this.field(this.check(operand), field, at);
    return isTest ? types.bool : type;
  }

  private field(operand: CelType, field: string, at: number): CelType {
    const type = substitute(this.found, operand);
    const inner = unwrapOptional(type);
    const result = this.fieldOf(inner ?? type, field, at);
    return inner === undefined ? result : optionalOf(result);
  }

  private fieldOf(type: CelType, field: string, at: number): CelType {
    if (type.kind === 'map') return type.parameters[1] ?? types.dyn;
    if (type.kind === 'struct') {
      const escaped = keywords.has(field) ? type.fields?.get(`__${field}__`) : undefined;
      return type.fields?.get(field) ?? escaped ?? this.report(at, `undefined field '${field}'`);
    }
    if (type.kind === 'parameter') isAssignable(this.found, types.dyn, type);
    else if (!isDyn(type)) this.report(at, `type '${this.show(type)}' does not support field selection`);
    return types.dyn;
  }

  private call(node: CallNode): CelType {
    const { name, target, args, at } = node;
    if (name === '_?._') {
      const [operand, field] = args;
      const text = field?.kind === 'literal' ? String(field.value) : '';
      const type = this.field(operand === undefined ? types.dyn : this.check(operand), text, at);
      this.overloads.set(node, this.options.functions.find(name) ?? []);
      return unwrapOptional(type) === undefined ? optionalOf(type) : type;
    }
    const given = args.map((argument) => this.check(argument));
    if (name === '_&&_' || name === '_||_') return this.logical(node, given);
    if (target !== undefined) given.unshift(this.check(target));
    const overloads = this.options.functions.find(name);
    if (overloads === undefined) return this.undeclared(at, name);
    return this.resolve(node, overloads, given);
  }

  private logical(node: CallNode, given: readonly CelType[]): CelType {
    this.overloads.set(node, this.options.functions.find(node.name) ?? []);
    let isValid = true;
    for (const [index, type] of given.entries()) {
      if (isAssignable(this.found, type, types.bool)) continue;
      isValid = false;
      this.mismatch(node.args[index]?.at ?? node.at, types.bool, type);
    }
    return isValid ? types.bool : types.error;
  }

  /** Finds the forms of a function that take the arguments. Several may, if types are only known when the expression runs. */
  private resolve(node: CallNode, overloads: readonly Overload[], given: readonly CelType[]): CelType {
    const isMember = node.target !== undefined;
    const fitting: Overload[] = [];
    let result: CelType | undefined;
    for (const overload of overloads) {
      if (overload.isMember !== isMember) continue;
      const fresh = new Substitutions(
        Infinity,
        overload.variables.map((name) => [name, this.unknown()]),
      );
      const parameters = overload.parameters.map((parameter) => substitute(fresh, parameter));
      if (!areAssignable(this.found, given, parameters)) continue;
      fitting.push(overload);
      const type = substitute(this.found, substitute(fresh, overload.result));
      if (result === undefined) result = type;
      else if (!isDyn(result) && formatType(result) !== formatType(type)) result = types.dyn;
    }
    if (result !== undefined) {
      this.overloads.set(node, fitting);
      return result;
    }
    const shown = given.map((type) => this.show(type));
    const signature = `${isMember ? `${shown.shift()}.` : ''}(${shown.join(', ')})`;
    return this.report(node.at, `found no matching overload for '${node.name}' applied to '${signature}'`);
  }

  private unknown(): CelType {
    return { kind: 'parameter', name: `_var${this.unknowns++}`, parameters: [] };
  }

  private list({ items, optional }: ListNode): CelType {
    let joined: CelType | undefined;
    for (const [index, item] of items.entries()) {
      joined = this.join(joined, this.present(item, optional.has(index)));
    }
    return listOf(joined ?? this.unknown());
  }

  private map({ entries }: MapNode): CelType {
    let key: CelType | undefined;
    let value: CelType | undefined;
    for (const entry of entries) {
      key = this.join(key, this.check(entry.key));
      value = this.join(value, this.present(entry.value, entry.isOptional));
    }
    return mapOf(key ?? this.unknown(), value ?? this.unknown());
  }

  /** The type of an item. After `?`, it is the value of an optional. */
  private present(node: Node, isOptional: boolean): CelType {
    const type = this.check(node);
    if (!isOptional) return type;
    const inner = unwrapOptional(substitute(this.found, type));
    if (inner === undefined && !isDyn(type)) this.mismatch(node.at, optionalOf(type), type);
    return inner ?? type;
  }

  private join(previous: CelType | undefined, type: CelType): CelType {
    if (previous === undefined) return type;
    return isAssignable(this.found, previous, type) ? mostGeneral(previous, type) : types.dyn;
  }

  private struct({ name, entries, at }: StructNode): CelType {
    const type = this.options.objectType?.(name);
    for (const { key, value, isOptional } of entries) {
      const given = this.present(value, isOptional);
      const field = key.kind === 'literal' ? String(key.value) : '';
      if (type?.fields === undefined) continue;
      const expected = type.fields.get(field) ?? this.report(key.at, `undefined field '${field}'`);
      if (isAssignable(this.found, expected, given)) continue;
      const texts = `'${this.show(expected)}' but provided type is '${this.show(given)}'`;
      this.report(key.at, `expected type of field '${field}' is ${texts}`);
    }
    return type ?? this.undeclared(at, name);
  }

  private fold(node: FoldNode): CelType {
    const range = substitute(this.found, this.check(node.range));
    const initial = this.check(node.initial);
    this.scopes.push(new Map([[node.accumulator, initial]]));
    const [first = types.dyn, second = types.dyn] = range.parameters;
    const variables = new Map<string, CelType>();
    if (range.kind === 'list') {
      variables.set(node.variable, node.second === undefined ? first : types.int);
      if (node.second !== undefined) variables.set(node.second, first);
    } else {
      const isRange = range.kind === 'map' || range.kind === 'parameter' || isDyn(range);
      if (range.kind === 'parameter') isAssignable(this.found, types.dyn, range);
      if (!isRange) {
        const text = `expression of type '${this.show(range)}' cannot be range of a comprehension`;
        this.report(node.range.at, `${text} (must be list, map, or dynamic)`);
      }
      variables.set(node.variable, range.kind === 'map' ? first : isRange ? types.dyn : types.error);
      if (node.second !== undefined) variables.set(node.second, range.kind === 'map' ? second : types.dyn);
    }
    this.scopes.push(variables);
    this.require(node.condition, types.bool);
    this.require(node.step, initial);
    this.scopes.pop();
    const result = this.check(node.result);
    this.scopes.pop();
    return substitute(this.found, result);
  }

  private require(node: Node, expected: CelType): void {
    const type = this.check(node);
    if (!isAssignable(this.found, expected, type)) this.mismatch(node.at, expected, type);
  }
}
