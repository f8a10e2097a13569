import { aggregate, field, formatFieldError } from './field-errors';
import { type FieldError } from './field-error';
import { type FieldPath } from './field-path';
import { isQualifiedName, isValidLabelValue } from './names';

/** The values of upstream's `selection.Operator`. */
export type LabelOperator = 'in' | 'notin' | '=' | '==' | '!=' | 'exists' | '!' | 'gt' | 'lt';

/** One condition on a set of labels. */
export interface LabelRequirement {
  readonly key: string;
  readonly operator: LabelOperator;
  /** Sorted. */
  readonly values: readonly string[];
}

export type Labels = Readonly<Record<string, string>>;

/** The selector is invalid. Clients get upstream's message with a 400. */
export class SelectorError extends Error {
  override readonly name = 'SelectorError';
}

const cardinality: Readonly<Record<LabelOperator, { fits: (count: number) => boolean; text: string }>> = (() => {
  const some = { fits: (n: number) => n > 0, text: "for 'in', 'notin' operators, values set can't be empty" };
  const one = { fits: (n: number) => n === 1, text: 'exact-match compatibility requires one single value' };
  const none = { fits: (n: number) => n === 0, text: 'values set must be empty for exists and does not exist' };
  const integer = { fits: (n: number) => n === 1, text: "for 'Gt', 'Lt' operators, exactly one value is required" };
  return { in: some, notin: some, '=': one, '==': one, '!=': one, exists: none, '!': none, gt: integer, lt: integer };
})();

const integerPattern = /^-?\d+$/;

/** Creates a requirement. Throws a `SelectorError` that lists all its errors. */
export function labelRequirement(key: string, operator: LabelOperator, values: readonly string[]): LabelRequirement {
  const errors: FieldError[] = validateKey(key, 'key');
  if (!cardinality[operator].fits(values.length))
    errors.push(field.invalid('values', values, cardinality[operator].text));
  values.forEach((value, index) => {
    if ((operator === 'gt' || operator === 'lt') && !integerPattern.test(value)) {
      errors.push(field.invalid(`values[${index}]`, value, "for 'Gt', 'Lt' operators, the value must be an integer"));
    }
  });
  values.forEach((value, index) => {
    const texts = isValidLabelValue(value);
    if (texts.length > 0) errors.push(field.invalid(`values[${index}][${key}]`, value, texts.join('; ')));
  });
  if (errors.length > 0) throw new SelectorError(aggregate(errors.map(formatFieldError)));
  return { key, operator, values: [...values].sort() };
}

/** Returns at most one error. The selector parser has no path; upstream prints `<nil>` there. */
export function validateKey(key: string, path: FieldPath | string = '<nil>'): FieldError[] {
  const texts = isQualifiedName(key);
  return texts.length === 0 ? [] : [field.invalid(path, key, texts.join('; '))];
}

/** An absent label matches `!=`, `notin` and `!`. */
export function requirementMatches({ key, operator, values }: LabelRequirement, labels: Labels): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
  switch (operator) {
    case 'in':
    case '=':
    case '==':
      return value !== undefined && includesSorted(values, value);
    case 'notin':
    case '!=':
      return value === undefined || !includesSorted(values, value);
    case 'exists':
      return value !== undefined;
    case '!':
      return value === undefined;
    case 'gt':
    case 'lt': {
      if (value === undefined || !integerPattern.test(value)) return false;
      const [actual, bound] = [BigInt(value), BigInt(values[0] ?? '0')];
      return operator === 'gt' ? actual > bound : actual < bound;
    }
  }
}

/** A binary search: a selector with thousands of values is matched against every object of a list. */
function includesSorted(values: readonly string[], value: string): boolean {
  let [low, high] = [0, values.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((values[middle] ?? '') < value) low = middle + 1;
    else high = middle;
  }
  return values[low] === value;
}

/** The requirement in the syntax of a `labelSelector` parameter. */
export function formatRequirement({ key, operator, values }: LabelRequirement): string {
  switch (operator) {
    case 'exists':
      return key;
    case '!':
      return `!${key}`;
    case 'in':
    case 'notin':
      return `${key} ${operator} (${values.join(',')})`;
    case 'gt':
      return `${key}>${values[0] ?? ''}`;
    case 'lt':
      return `${key}<${values[0] ?? ''}`;
    default:
      return `${key}${operator}${values[0] ?? ''}`;
  }
}
