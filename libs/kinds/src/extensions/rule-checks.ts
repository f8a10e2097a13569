import { type ValidationRule } from '#api';
import { checkTypes, type CelType, ExpressionError, optionalOf, type TypedExpression, types } from '#cel';
import { type DeepReadonly, field, type FieldError, type FieldPath } from '#machinery';
import { isSchema, type Schema } from './schema';
import { goStruct } from '../validation/go-struct';
import { escapeField } from './cel-values';
import { resolveFieldPath } from './field-paths';
import { maximumRequestBytes, type RuleType, ruleTypeOf } from './rule-types';

type Rule = DeepReadonly<ValidationRule>;

/** Upstream's limits for what rules may cost, estimated for the largest objects that the schema allows. */
const maximumRuleCost = 10_000_000;
const maximumTotalCost = 100_000_000;
const shownExpensive = 4;

const reasons = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired'];
const advice =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';

/** A part of a schema, and what its parents say about it. */
interface Place {
  readonly schema: Schema;
  readonly path: FieldPath;
  /** How often the part can occur in an object. Undefined if lists or maps around it have no limit. */
  readonly count: number | undefined;
  /** The next part around it whose old and new values cannot be matched in an update. */
  readonly unmatched: FieldPath | undefined;
  readonly isObject: boolean;
  /** The type in rules, if a part around it has been converted already. */
  readonly type: RuleType | undefined;
}

/** Checks the rules in a valid structural schema: their types and costs. */
export function validateRules(schema: Schema, path: FieldPath): FieldError[] {
  const checks = new RuleChecks();
  const root = { schema, path, count: 1, unmatched: undefined, isObject: true, type: undefined };
  return [...checks.validate(root), ...checks.totalErrors(path)];
}

class RuleChecks {
  private total = 0;
  private expensive: { readonly at: FieldPath; readonly cost: number }[] = [];

  validate(place: Place): FieldError[] {
    const { schema, path } = place;
    const rules = schema['x-kubernetes-validations'] ?? [];
    const type = place.type ?? (rules.length === 0 ? undefined : ruleTypeOf(schema, place.isObject, 'selfType'));
    const errors = partsOf({ ...place, type }).flatMap((part) => this.validate(part));
    if (rules.length === 0) return errors;
    return [...errors, ...this.validateExpressions(rules, place, type, path.child('x-kubernetes-validations'))];
  }

  private validateExpressions(
    rules: readonly Rule[],
    place: Place,
    type: RuleType | undefined,
    at: FieldPath,
  ): FieldError[] {
    if (type === undefined) {
      const text = 'internal error: failed to construct type information for x-kubernetes-validations rules';
      return [field.internal(at, new Error(`${text}: unable to convert structural schema to CEL declarations`))];
    }
    return rules.flatMap((rule, index) => this.validateRule(rule, place, type, at.index(index)));
  }

  private validateRule(rule: Rule, place: Place, type: RuleType, path: FieldPath): FieldError[] {
    const oldType = rule.optionalOldSelf === true ? optionalOf(type.type) : type.type;
    const variables = new Map([
      ['self', type.type],
      ['oldSelf', oldType],
    ]);
    const at = path.child('rule');
    const shown = goStruct(rule, 'ValidationRule');
    const condition = compile(
      rule.rule,
      variables,
      types.bool,
      'compilation failed: ',
      'cel expression must evaluate to a bool',
    );
    if (typeof condition === 'string') return [field.invalid(at, shown, condition)];
    const repetitions = place.count ?? Math.floor(maximumRequestBytes / (type.minimumBytes + 1));
    const errors = this.observe(at, 'estimated rule cost', condition.maximumCost(type) * repetitions);
    const { messageExpression = '' } = rule;
    if (messageExpression !== '') {
      const messageAt = path.child('messageExpression');
      const message = compile(
        messageExpression,
        variables,
        types.string,
        'messageExpression compilation failed: ',
        'messageExpression must evaluate to a string',
      );
      errors.push(
        ...(typeof message === 'string'
          ? [field.invalid(messageAt, shown, message)]
          : this.observe(messageAt, 'estimated messageExpression cost', message.maximumCost(type))),
      );
    }
    if (condition.uses('oldSelf')) {
      if (place.unmatched === undefined) return errors;
      const text = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${place.unmatched.toString()}`;
      return [...errors, field.invalid(at, rule.rule, text)];
    }
    if (rule.optionalOldSelf === undefined) return errors;
    const text = 'may not be set if oldSelf is not used in rule';
    return [...errors, field.invalid(path.child('optionalOldSelf'), rule.optionalOldSelf, text)];
  }

  private observe(at: FieldPath, name: string, cost: number): FieldError[] {
    this.total += cost;
    if (cost >= maximumTotalCost / 100) {
      this.expensive = [...this.expensive, { at, cost }].sort((a, b) => b.cost - a.cost).slice(0, shownExpensive);
    }
    return cost > maximumRuleCost ? [field.forbidden(at, costText(name, cost, maximumRuleCost))] : [];
  }

  totalErrors(path: FieldPath): FieldError[] {
    if (this.total <= maximumTotalCost) return [];
    const name = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    const text = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    return [
      ...this.expensive.map(({ at }) => field.forbidden(at, text)),
      field.forbidden(path, costText(name, this.total, maximumTotalCost)),
    ];
  }
}

function costText(name: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const shown = factor > 100 ? 'more than 100' : factor < 1.5 ? factor.toFixed(6) : factor.toFixed(1);
  return `${name} exceeds budget by factor of ${shown}x ${advice}`;
}

/** @returns the problem if the expression cannot be compiled or has another type */
function compile(
  source: string,
  variables: ReadonlyMap<string, CelType>,
  wanted: CelType,
  prefix: string,
  otherType: string,
): TypedExpression | string {
  try {
    const expression = checkTypes(source, { variables });
    return expression.type.kind === wanted.kind ? expression : otherType;
  } catch (error) {
    if (error instanceof ExpressionError) return `${prefix}${error.message}`;
    throw error;
  }
}

function partsOf({ schema, path, count, unmatched, type }: Place): readonly Place[] {
  const { properties = {}, additionalProperties, items } = schema;
  const isMatched = schema['x-kubernetes-map-type'] === undefined || isKnownMapType(schema['x-kubernetes-map-type']);
  const part = (own: Schema, at: FieldPath, ownCount: number | undefined, ownType: RuleType | undefined): Place => ({
    schema: own,
    path: at,
    count: ownCount,
    unmatched,
    isObject: own['x-kubernetes-embedded-resource'] === true,
    type: ownType,
  });
  const times = (limit: number | bigint | undefined): number | undefined =>
    limit === undefined || count === undefined ? undefined : count * Math.max(0, Number(limit));
  return [
    ...(isSchema(additionalProperties)
      ? [part(additionalProperties, path.child('additionalProperties'), times(schema.maxProperties), type?.items)]
      : []),
    ...Object.entries(properties).map(([name, property]) => ({
      ...part(property, path.child('properties').key(name), count, fieldType(type, name)),
      ...(isMatched ? {} : { unmatched: unmatched ?? path }),
    })),
    ...(isSchema(items)
      ? [
          {
            ...part(items, path.child('items'), times(schema.maxItems), type?.items),
            ...(schema['x-kubernetes-list-type'] === 'map' ? {} : { unmatched: unmatched ?? path }),
          },
        ]
      : []),
  ];
}

function isKnownMapType(type: string): boolean {
  return type === 'granular' || type === 'atomic';
}

function fieldType(type: RuleType | undefined, name: string): RuleType | undefined {
  const escaped = escapeField(name);
  return escaped === undefined ? undefined : type?.fields?.get(escaped);
}

/** Checks the fields of the rules of one schema, without compiling them. */
export function validateRuleFields(schema: Schema, path: FieldPath): FieldError[] {
  const at = path.child('x-kubernetes-validations');
  return (schema['x-kubernetes-validations'] ?? []).flatMap((rule, index) =>
    validateForm(rule, schema, at.index(index)),
  );
}

function validateForm(rule: Rule, schema: Schema, path: FieldPath): FieldError[] {
  const { message = '', messageExpression = '', fieldPath = '', reason } = rule;
  const errors: FieldError[] = [];
  const hasLines = (text: string): boolean => /[\n\r]/.test(text);
  if (rule.rule.trim() === '') errors.push(field.required(path.child('rule'), 'rule is not specified'));
  else if (message !== '' && message.trim() === '') {
    errors.push(field.invalid(path.child('message'), message, 'must be non-empty if specified'));
  } else if (hasLines(message.trim())) {
    errors.push(field.invalid(path.child('message'), message, 'must not contain line breaks'));
  } else if (hasLines(rule.rule.trim()) && message === '') {
    errors.push(field.required(path.child('message'), 'message must be specified if rule contains line breaks'));
  }
  if (messageExpression !== '' && messageExpression.trim() === '') {
    errors.push(field.required(path.child('messageExpression'), 'messageExpression must be non-empty if specified'));
  }
  if (reason !== undefined && !reasons.includes(reason)) {
    errors.push(field.notSupported(path.child('reason'), reason, reasons));
  }
  if (fieldPath === '') return errors;
  const at = path.child('fieldPath');
  if (fieldPath.trim() === '') errors.push(field.invalid(at, fieldPath, 'must be non-empty if specified'));
  if (hasLines(fieldPath)) errors.push(field.invalid(at, fieldPath, 'must not contain line breaks'));
  if ('problem' in resolveFieldPath(fieldPath, schema)) {
    errors.push(field.invalid(at, fieldPath, 'must be a valid path'));
  }
  return errors;
}
