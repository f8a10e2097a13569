import { type LimitRange, type LimitRangeItem } from '#api';
import {
  compareQuantities,
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isQualifiedName,
  parseQuantity,
  quantityOf,
} from '#machinery';
import { each, invalids, unique, type Validation } from '../validation/checks';
import { containerResourceName, mayOvercommit, resourceName } from '../validation/resources';

const limits = FieldPath.of('spec', 'limits');
const kinds = ['Pod', 'Container', 'PersistentVolumeClaim'];

export const limitRangeValidation: Validation<LimitRange> = {
  validateCreate: validateLimitRange,
  validateUpdate: validateLimitRange,
};

function validateLimitRange({ spec }: DeepReadonly<LimitRange>): FieldError[] {
  const duplicate = unique();
  return each(spec?.limits, limits, (item, path) => [
    ...validateKind(item.type, path.child('type')),
    ...duplicate(item.type, path.child('type')),
    ...validateItem(item, path),
  ]);
}

function validateKind(type: string, path: FieldPath): FieldError[] {
  const errors = invalids(isQualifiedName(type), path, type);
  if (errors.length > 0 || type.includes('/') || kinds.includes(type)) return errors;
  return [field.invalid(path, type, 'must be a standard limit type or fully qualified')];
}

const lists = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;
type ListName = (typeof lists)[number];

function validateItem(item: DeepReadonly<LimitRangeItem>, path: FieldPath): FieldError[] {
  const { type } = item;
  const errors: FieldError[] = [];
  const forbidden: readonly ListName[] = type === 'Pod' ? ['default', 'defaultRequest'] : [];
  for (const list of lists) {
    const names = Object.keys(item[list] ?? {});
    if (names.length > 0 && forbidden.includes(list)) {
      errors.push(field.forbidden(path.child(list), "may not be specified when `type` is 'Pod'"));
      continue;
    }
    const check = type === 'Container' || type === 'Pod' ? containerResourceName : resourceName;
    for (const name of names) errors.push(...check(name, path.child(list).key(name)));
  }
  if (type === 'PersistentVolumeClaim' && item.min?.['storage'] === undefined && item.max?.['storage'] === undefined) {
    const text = 'either minimum or maximum storage value is required, but neither was provided';
    errors.push(field.required(path.child('limits'), text));
  }
  const usable = (list: ListName): Readonly<Record<string, string>> =>
    forbidden.includes(list) ? {} : (item[list] ?? {});
  const names = new Set(lists.flatMap((list) => Object.keys(usable(list))));
  for (const name of names) errors.push(...validateOrder(name, usable, path));
  return errors;
}

/** Errors for pairs of lists of which the first must not exceed the second. Which value is shown follows upstream. */
const orders: readonly (readonly [ListName, ListName, string, ListName, 'first' | 'second'])[] = [
  ['min', 'max', 'min value %1 is greater than max value %2', 'min', 'first'],
  ['min', 'defaultRequest', 'min value %1 is greater than default request value %2', 'defaultRequest', 'second'],
  ['defaultRequest', 'max', 'default request value %1 is greater than max value %2', 'defaultRequest', 'first'],
  [
    'defaultRequest',
    'default',
    'default request value %1 is greater than default limit value %2',
    'defaultRequest',
    'first',
  ],
  ['min', 'default', 'min value %1 is greater than default value %2', 'default', 'first'],
  ['default', 'max', 'default value %1 is greater than max value %2', 'default', 'second'],
];

function validateOrder(
  name: string,
  list: (list: ListName) => Readonly<Record<string, string>>,
  path: FieldPath,
): FieldError[] {
  const errors: FieldError[] = [];
  for (const [first, second, text, place, shown] of orders) {
    const low = list(first)[name];
    const high = list(second)[name];
    if (low === undefined || high === undefined) continue;
    if (compareQuantities(parseQuantity(low), parseQuantity(high)) <= 0) continue;
    const value = shown === 'first' ? low : high;
    errors.push(field.invalid(path.child(place).key(name), value, text.replace('%1', low).replace('%2', high)));
  }
  const ratio = list('maxLimitRequestRatio')[name];
  if (ratio !== undefined) errors.push(...validateRatio(name, ratio, list, path));
  const limit = list('default')[name];
  const request = list('defaultRequest')[name];
  if (!mayOvercommit(name) && limit !== undefined && request !== undefined && limit !== request) {
    const text = `default value ${limit} must equal to defaultRequest value ${request} in ${name}`;
    errors.push(field.invalid(path.child('defaultRequest').key(name), request, text));
  }
  return errors;
}

function validateRatio(
  name: string,
  ratio: string,
  list: (list: ListName) => Readonly<Record<string, string>>,
  path: FieldPath,
): FieldError[] {
  const place = path.child('maxLimitRequestRatio').key(name);
  const quantity = parseQuantity(ratio);
  if (compareQuantities(quantity, quantityOf(1)) < 0) {
    return [field.invalid(place, ratio, `ratio ${ratio} is less than 1`)];
  }
  const min = list('min')[name];
  const max = list('max')[name];
  if (min === undefined || max === undefined) return [];
  const bound = Number(parseQuantity(max).nanos) / Number(parseQuantity(min).nanos);
  return Number(quantity.nanos) / 1e9 > bound
    ? [field.invalid(place, ratio, `ratio ${ratio} is greater than max/min = ${bound.toFixed(6)}`)]
    : [];
}
