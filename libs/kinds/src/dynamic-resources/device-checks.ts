import { type DeviceSelector, type OpaqueDeviceConfiguration } from '#api';
import { type DeepReadonly, field, type FieldError, type FieldPath, isCIdentifier, isObject } from '#machinery';
import { validateDriverName } from '../pods/volume-parts-validation';
import {
  atMostBytes,
  count,
  dnsSubdomain,
  each,
  invalids,
  type List,
  qualifiedName,
  unique,
} from '../validation/checks';
import { validateDeviceExpression } from './device-expressions';

/** Checks that device claims, classes and slices share. */

const MAXIMUM_PARAMETER_BYTES = 10 * 1024;
const MAXIMUM_IDENTIFIER_BYTES = 32;
export const MAXIMUM_LIST = 32;

/** Validates each element, unless there are too many. */
export function limited<T>(
  items: List<T>,
  maximum: number,
  path: FieldPath,
  check: (item: T, path: FieldPath) => readonly FieldError[],
): FieldError[] {
  return count(items) > maximum ? [field.tooMany(path, count(items), maximum)] : each(items, path, check);
}

/** Like `limited`, and also reports duplicate keys. */
export function limitedSet<T>(
  items: List<T>,
  maximum: number,
  path: FieldPath,
  keyOf: (item: T) => string,
  check: (item: T, path: FieldPath) => readonly FieldError[],
): FieldError[] {
  const errors = limited(items, maximum, path, check);
  if (count(items) > maximum) return errors;
  const duplicate = unique();
  return [...errors, ...each(items, path, (item, place) => duplicate(keyOf(item), place))];
}

/** Validates device selectors. Stored expressions were valid when they were written, and stay so if the limits change. */
export function validateSelectors(
  selectors: List<DeepReadonly<DeviceSelector>>,
  path: FieldPath,
  isStored = false,
): FieldError[] {
  return limited(selectors, MAXIMUM_LIST, path, ({ cel }, place) => {
    if (cel === undefined) return [field.required(place.child('cel'))];
    return isStored ? [] : validateDeviceExpression(cel.expression, place.child('cel', 'expression'));
  });
}

/** Validates opaque driver configuration, which must be a JSON object. */
export function validateConfiguration(
  { opaque }: { readonly opaque?: DeepReadonly<OpaqueDeviceConfiguration> },
  path: FieldPath,
): FieldError[] {
  const place = path.child('opaque');
  if (opaque === undefined) return [field.required(place)];
  return [
    ...validateDriverName(opaque.driver, place.child('driver')),
    ...validateParameters(opaque.parameters, place.child('parameters')),
  ];
}

function validateParameters(parameters: unknown, path: FieldPath): FieldError[] {
  if (parameters === undefined || parameters === null) return [field.required(path)];
  if (Buffer.byteLength(JSON.stringify(parameters)) > MAXIMUM_PARAMETER_BYTES) {
    return [field.tooLong(path, MAXIMUM_PARAMETER_BYTES)];
  }
  return isObject(parameters) ? [] : [field.invalid(path, '<value omitted>', 'must be a valid JSON object')];
}

/** Validates `domain/name`, or a name in the driver's domain. */
export function validateQualified(name: string, path: FieldPath): FieldError[] {
  const [domain, id, ...more] = name.split('/');
  if (more.length > 0) return [field.invalid(path, name, 'must not contain more than one slash')];
  if (id === undefined) return validateIdentifier(domain ?? '', path);
  return [
    ...(domain === '' ? [field.invalid(path, '', 'the domain must not be empty')] : validateDriverName(domain, path)),
    ...(id === '' ? [field.invalid(path, '', 'the name must not be empty')] : validateIdentifier(id, path)),
  ];
}

export function validateFullyQualified(name: string, path: FieldPath): FieldError[] {
  const errors = validateQualified(name, path);
  if (name.includes('/')) return errors;
  return [
    ...errors,
    field.invalid(path, name, 'a fully qualified name must be a domain and a name separated by a slash'),
  ];
}

function validateIdentifier(id: string, path: FieldPath): FieldError[] {
  return [
    ...(Buffer.byteLength(id) > MAXIMUM_IDENTIFIER_BYTES ? [field.tooLong(path, MAXIMUM_IDENTIFIER_BYTES)] : []),
    ...invalids(isCIdentifier(id), path, id),
  ];
}

export const taintEffects = ['NoExecute', 'NoSchedule', 'None'];

export function validatePoolName(name: string, path: FieldPath): FieldError[] {
  if (name === '') return [field.required(path)];
  return [...atMostBytes(name, 253, path), ...name.split('/').flatMap((part) => dnsSubdomain(part, path))];
}

/** The conditions that let a pod bind and those that fail it only make sense together. */
export function validateBindingConditions(
  device: { readonly bindingConditions?: readonly string[]; readonly bindingFailureConditions?: readonly string[] },
  path: FieldPath,
): FieldError[] {
  const lists = ['bindingConditions', 'bindingFailureConditions'] as const;
  return lists.flatMap((list, index) => {
    const other = lists[1 - index] ?? list;
    const isMissing = count(device[list]) === 0 && count(device[other]) > 0;
    return [
      ...limitedSet(device[list], 4, path.child(list), (type) => type, qualifiedName),
      ...(isMissing ? [field.invalid(path.child(list), null, `${list} are required to use ${other}`)] : []),
    ];
  });
}
