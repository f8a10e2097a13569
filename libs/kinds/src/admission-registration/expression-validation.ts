import { type MatchCondition, type ParamKind, type Variable } from '#api';
import { type CelType, checkTypes, ExpressionError, formatType, listOf, parseType, types } from '#cel';
import { type DeepReadonly, field, type FieldError, type FieldPath } from '#machinery';
import { each, isUnset, type List, qualifiedName } from '../validation/checks';
import { type ExpressionScope, objectType, patchType, variableTypes } from './expression-types';

/** Where the expressions of a policy or webhook are, and what they can use. */
export interface PolicyExpressions {
  readonly path: FieldPath;
  readonly paramKind?: DeepReadonly<ParamKind> | undefined;
  readonly matchConditions?: List<DeepReadonly<MatchCondition>>;
  readonly variables?: List<DeepReadonly<Variable>>;
}

const CONDITIONS = 64;

/** Checks the match conditions and the variables of a policy. @returns also the scope of its other expressions */
export function validateCommonExpressions({ path, paramKind, matchConditions, variables }: PolicyExpressions): {
  readonly errors: FieldError[];
  readonly scope: ExpressionScope;
} {
  const base = { hasParams: paramKind !== undefined, hasAuthorizer: true };
  const errors = validateMatchConditions(matchConditions, path.child('matchConditions'), base.hasParams);
  if (isUnset(variables)) return { errors, scope: base };
  const known = new Map<string, CelType>();
  const scope = { ...base, variables: known };
  errors.push(
    ...each(variables, path.child('variables'), ({ name, expression }, place) => {
      const problems: FieldError[] = [];
      if (isUnset(name)) problems.push(field.required(place.child('name'), 'name is not specified'));
      else if (!/^[A-Za-z_]\w*$/.test(name)) {
        problems.push(field.invalid(place.child('name'), name, 'must be a valid CEL identifier'));
      }
      const at = place.child('expression');
      if (isUnset(expression) || expression.trim() === '') {
        return [...problems, field.required(at, 'expression is not specified')];
      }
      const result = compile(expression, scope);
      // Later variables can use this one, and are not blamed for its problems.
      known.set(name, typeof result === 'string' ? types.dyn : result);
      return typeof result === 'string' ? [...problems, field.invalid(at, expression, result)] : problems;
    }),
  );
  return { errors, scope };
}

export function validateMatchConditions(
  conditions: List<DeepReadonly<MatchCondition>>,
  path: FieldPath,
  hasParams = false,
): FieldError[] {
  const names = new Set<string>();
  const count = conditions?.length ?? 0;
  const errors = count > CONDITIONS ? [field.tooMany(path, count, CONDITIONS)] : [];
  return [
    ...errors,
    ...each(conditions, path, ({ name, expression }, place) => {
      const at = place.child('expression');
      const problems =
        isUnset(expression) || expression.trim() === ''
          ? [field.required(at)]
          : validateExpression(expression.trim(), at, 'bool', { hasParams, hasAuthorizer: true });
      if (isUnset(name)) return [...problems, field.required(place.child('name'))];
      problems.push(...qualifiedName(name, place.child('name')));
      if (names.has(name)) problems.push(field.duplicate(place.child('name'), name));
      names.add(name);
      return problems;
    }),
  ];
}

/** @param wanted the names of the types that the expression may have, with spaces between them */
export function validateExpression(
  source: string,
  path: FieldPath,
  wanted: 'bool' | 'string' | 'string null',
  scope: ExpressionScope,
): FieldError[] {
  const type = compile(source, scope);
  if (typeof type === 'string') return [field.invalid(path, source, type)];
  const given = formatType(type);
  if (wanted.split(' ').includes(given)) return [];
  const shown = wanted === 'string null' ? 'one of [string null_type]' : wanted;
  return [field.invalid(path, source, `must evaluate to ${shown} but got ${given}`)];
}

/** The type of an expression, or its problem. */
function compile(source: string, scope: ExpressionScope): CelType | string {
  try {
    return checkTypes(source, { variables: variableTypes(scope) }).type;
  } catch (error) {
    if (error instanceof ExpressionError) return `compilation failed: ${error.message}`;
    throw error;
  }
}

/** Checks an expression that changes an object. */
export function validateMutation(
  source: string | undefined,
  path: FieldPath,
  isPatch: boolean,
  scope: ExpressionScope,
): FieldError[] {
  if (source === undefined || source.trim() === '') return [field.required(path)];
  const wanted = isPatch ? listOf(patchType) : objectType;
  try {
    const { type } = checkTypes(source, {
      variables: variableTypes(scope),
      objectType: (name) =>
        name === 'JSONPatch' ? patchType : /^Object(?:\.|$)/.test(name) ? parseType(name) : undefined,
    });
    const given = formatType(type);
    if (given === formatType(wanted)) return [];
    return [field.invalid(path, source, `must evaluate to ${formatType(wanted)} but got ${given}`)];
  } catch (error) {
    if (error instanceof ExpressionError) return [field.invalid(path, source, `compilation failed: ${error.message}`)];
    throw error;
  }
}

/** The scope of a policy's expressions, with the types of its own variables. */
export function policyVariableTypes(variables: List<DeepReadonly<Variable>>, base: ExpressionScope): ExpressionScope {
  const list = variables ?? [];
  if (list.length === 0) return base;
  const known = new Map<string, CelType>();
  const scope = { ...base, variables: known };
  for (const { name, expression } of list) {
    const type = compile(expression, scope);
    known.set(name, typeof type === 'string' ? types.dyn : type);
  }
  return scope;
}

/** Upstream's description of an expression's problems. */
export function expressionProblem(source: string, scope: ExpressionScope): string | undefined {
  const type = compile(source, scope);
  return typeof type === 'string' ? type.replace(/^compilation failed: /, '') : undefined;
}
