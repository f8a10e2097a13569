import { chargeValidation } from '#machinery';
import { type CheckedExpression, checkExpression, type CheckOptions } from './check/checker';
import { estimateCost, type SizedType } from './cost/estimate';
import { CostLimitExceeded, Evaluation } from './evaluator';
import { allFunctions } from './functions';
import { type Node, partsOf } from './syntax/nodes';
import { type Names, parse } from './syntax/parser';
import { CompilationError } from './syntax/problems';
import { type CelType, types } from './values/types';

/** The values of the variables. Integers are `bigint`. */
export type Variables = Readonly<Record<string, unknown>>;

/** Adds up what evaluations cost, in upstream's units of about 50 ns. */
export interface Meter {
  spent: number;
}

export interface Expression {
  /** @throws ExpressionError, with the reason in the words of upstream: `no such key: min` */
  evaluate(variables: Variables, meter?: Meter): unknown;
  uses(variable: string): boolean;
}

/**
 * An expression that is malformed, or that has no value for the given variables. A `RangeError`, so that `||` and `&&` can ignore it
 * in an expression that uses the result of another.
 */
export class ExpressionError extends RangeError {
  override readonly name = 'ExpressionError';

  /** Whether the evaluation was stopped because it had become too expensive. */
  get isTooExpensive(): boolean {
    return this.cause instanceof CostLimitExceeded;
  }
}

/** Upstream's limit for one evaluation, about 0.1 s. */
const maximumCost = 1_000_000;
const compiled = new Map<string, Expression>();
let keptCharacters = 0;
const maximumKeptCharacters = 1_000_000;

/**
 * Compiles an expression whose variables may have any type. The result is cached, because the same CRDs and policies are
 * compiled repeatedly.
 * @throws ExpressionError for an expression that is malformed, or that uses something unknown
 */
export function compileExpression(source: string, variables: readonly string[]): Expression {
  const key = `${variables.join()} ${source}`;
  let expression = compiled.get(key);
  if (expression === undefined) {
    expression = compile(source, variables);
    keptCharacters += key.length + 50;
    if (keptCharacters > maximumKeptCharacters) {
      compiled.clear();
      keptCharacters = key.length;
    }
    compiled.set(key, expression);
  }
  return expression;
}

function compile(source: string, variables: readonly string[]): Expression {
  const any = new Map(variables.map((name) => [name, types.dyn]));
  const expression = checkTypes(source, {
    variables: any,
    objectType: () => types.dyn,
    checksLiterals: false,
  });
  const functions = allFunctions();
  return {
    uses: (variable) => expression.uses(variable),
    evaluate(values, meter) {
      const evaluation = new Evaluation(functions, values, maximumCost);
      try {
        return evaluation.evaluate(expression.root);
      } catch (error) {
        if (error instanceof ExpressionError || !(error instanceof RangeError || error instanceof CostLimitExceeded)) {
          throw error;
        }
        throw new ExpressionError(error.message, { cause: error });
      } finally {
        if (meter !== undefined) meter.spent += evaluation.cost;
      }
    },
  };
}

/** What is known about an expression without evaluating it. */
export interface TypedExpression {
  readonly root: Node;
  readonly type: CelType;
  uses(variable: string): boolean;
  /** Whether the expression reads a field of a variable by its name: `claims.email` or `claims.?email`. */
  selects(variable: string, field: string): boolean;
  /** The greatest possible cost for variables that fit a schema. Infinity if there is no limit. */
  maximumCost(schema: SizedType): number;
}

/** @throws ExpressionError with upstream's description of all problems */
export function checkTypes(source: string, options: Omit<CheckOptions, 'source' | 'functions'>): TypedExpression {
  const functions = allFunctions();
  const names: Names = {
    isFunction: (name) => functions.find(name) !== undefined,
    isVariable: (name) => options.variables.has(name) || /^google\.protobuf\.|^net\.(?:IP|CIDR)$/.test(name),
    ...(options.hasBindings === undefined ? {} : { hasBindings: options.hasBindings }),
  };
  chargeValidation(500 + 30 * source.length);
  let checked: CheckedExpression;
  try {
    checked = checkExpression(parse(source, names), { ...options, source, functions });
  } catch (error) {
    throw error instanceof CompilationError ? new ExpressionError(error.message, { cause: error }) : error;
  }
  const { root, type } = checked;
  return {
    root,
    type,
    uses: (variable) => refersTo(root, variable),
    selects: (variable, field) => selectsField(root, variable, field),
    maximumCost: (schema) => estimateCost(checked, schema),
  };
}

function refersTo(node: Node, variable: string): boolean {
  return (node.kind === 'ident' && node.name === variable) || partsOf(node).some((part) => refersTo(part, variable));
}

function selectsField(node: Node, variable: string, field: string): boolean {
  const [operand, name] = node.kind === 'select' ? [node.operand, node.field] : optionalSelection(node);
  const isSelection = operand?.kind === 'ident' && operand.name === variable && name === field;
  return isSelection || partsOf(node).some((part) => selectsField(part, variable, field));
}

/** The operand and the name of the field in `operand.?name`. */
function optionalSelection(node: Node): readonly [Node?, unknown?] {
  if (node.kind !== 'call' || node.name !== '_?._') return [];
  const [operand, field] = node.args;
  return [operand, field?.kind === 'literal' ? field.value : undefined];
}
