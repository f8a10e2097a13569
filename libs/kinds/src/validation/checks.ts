import {
  compareQuantities,
  type DeepReadonly,
  field,
  type FieldError,
  type FieldPath,
  isConfigMapKey,
  isDns1123Label,
  isDns1123Subdomain,
  isQualifiedName,
  jsonEquals,
  type KubernetesObject,
  maskTrailingDash,
  parseQuantity,
  zeroQuantity,
} from '#machinery';
import { type NameRule, type ResourceStrategy } from '../strategy';

/** Checks that many kinds share. Each returns its errors, with upstream's texts. */

/** The validation methods of a strategy, to be spread into it. */
export type Validation<T extends KubernetesObject> = Pick<
  ResourceStrategy<T>,
  'validateFirst' | 'validateCreate' | 'validateUpdate' | 'warningsOnCreate' | 'warningsOnUpdate'
>;

export type List<T> = readonly T[] | null | undefined;

/** Applies a check to each element with its path. Lists may be null if they were never set. */
export function each<T>(
  items: List<T>,
  path: FieldPath,
  check: (item: T, path: FieldPath, index: number) => readonly FieldError[],
): FieldError[] {
  const errors: FieldError[] = [];
  for (let index = 0; index < (items?.length ?? 0); index++) {
    for (const error of check(items![index]!, path.index(index), index)) errors.push(error);
  }
  return errors;
}

/** Creates an `Invalid` error for each message. */
export function invalids(messages: readonly string[], path: FieldPath, value: unknown): FieldError[] {
  return messages.map((message) => field.invalid(path, value, message));
}

export function required(value: unknown, path: FieldPath, detail = ''): FieldError[] {
  return isUnset(value) ? [field.required(path, detail)] : [];
}

export function isUnset(value: unknown): boolean {
  return (
    value === undefined || value === null || value === '' || (Array.isArray(value) && (value as unknown[]).length === 0)
  );
}

export function count(items: List<unknown>): number {
  return items?.length ?? 0;
}

/** Requires one of the supported values. The error lists them in the given order. */
export function oneOf(value: string | undefined, supported: readonly string[], path: FieldPath): FieldError[] {
  return supported.includes(value ?? '') ? [] : [field.notSupported(path, value ?? '', supported)];
}

/** The same for an optional field. */
export function optionalOneOf(value: string | undefined, supported: readonly string[], path: FieldPath): FieldError[] {
  return value === undefined ? [] : oneOf(value, supported, path);
}

/** The same for a required field, for which an empty value is reported as missing. */
export function requiredOneOf(value: string | undefined, supported: readonly string[], path: FieldPath): FieldError[] {
  return isUnset(value) ? [field.required(path)] : oneOf(value, supported, path);
}

export function nonNegative(value: number | null | undefined, path: FieldPath): FieldError[] {
  return (value ?? 0) < 0 ? [field.invalid(path, value, 'must be greater than or equal to 0')] : [];
}

export function positive(value: number | null | undefined, path: FieldPath): FieldError[] {
  return value !== undefined && value !== null && value <= 0
    ? [field.invalid(path, value, 'must be greater than zero')]
    : [];
}

export function nonNegativeQuantity(value: string, path: FieldPath): FieldError[] {
  return compareQuantities(parseQuantity(value), zeroQuantity) < 0
    ? [field.invalid(path, value, 'must be greater than or equal to 0')]
    : [];
}

export function immutable(value: unknown, old: unknown, path: FieldPath): FieldError[] {
  return sameValue(value, old) ? [] : [field.invalid(path, value, 'field is immutable')];
}

/** Equality like Go's `Semantic.DeepEqual`: absent, null and empty values are equal. */
export function sameValue(value: unknown, old: unknown): boolean {
  const a = isNothing(value) ? undefined : value;
  const b = isNothing(old) ? undefined : old;
  return a === b || (a !== undefined && b !== undefined && jsonEquals(a, b));
}

function isNothing(value: unknown): boolean {
  if (value === undefined || value === null) return true;
  return Array.isArray(value) ? value.length === 0 : typeof value === 'object' && Object.keys(value).length === 0;
}

/** `NameIsDNSLabel`, for names that become host names or parts of them. */
export const nameIsDnsLabel: NameRule = (name, prefix) => isDns1123Label(prefix ? maskTrailingDash(name) : name);

export function dnsLabel(value: string, path: FieldPath): FieldError[] {
  return invalids(isDns1123Label(value), path, value);
}

export function dnsSubdomain(value: string, path: FieldPath): FieldError[] {
  return invalids(isDns1123Subdomain(value), path, value);
}

export function qualifiedName(value: string, path: FieldPath): FieldError[] {
  return invalids(isQualifiedName(value), path, value);
}

/** Validates a reference to a key of a ConfigMap or Secret. */
export function configKey(value: string | undefined, path: FieldPath): FieldError[] {
  return isUnset(value) ? [field.required(path)] : invalids(isConfigMapKey(value ?? ''), path, value);
}

export function namedReference(reference: DeepReadonly<{ name?: string }> | undefined, path: FieldPath): FieldError[] {
  return reference === undefined ? [] : required(reference.name, path.child('name'));
}

/** Rejects `..` in a relative path, which could lead out of its directory. */
export function noBacksteps(value: string, path: FieldPath): FieldError[] {
  return /(?:^|\/)\.\.(?:\/|$)/.test(value) ? [field.invalid(path, value, "must not contain '..'")] : [];
}

/** Requires a relative path within its directory. */
export function localPath(value: string, path: FieldPath): FieldError[] {
  return [
    ...(value.startsWith('/') ? [field.invalid(path, value, 'must be a relative path')] : []),
    ...noBacksteps(value, path),
  ];
}

/** The same, and rejects names that atomic writers use (`..data`). */
export function localUnreservedPath(value: string, path: FieldPath): FieldError[] {
  const reserved = value.startsWith('..') && !value.startsWith('../');
  return [...localPath(value, path), ...(reserved ? [field.invalid(path, value, "must not start with '..'")] : [])];
}

export function inRange(value: number, low: number, high: number, path: FieldPath): FieldError[] {
  return value >= low && value <= high
    ? []
    : [field.invalid(path, value, `must be between ${low} and ${high}, inclusive`)];
}

const prefixedPath = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const pathPattern = new RegExp(`^${prefixedPath}$`);

/** `IsDomainPrefixedPath`: names of controllers, such as `example.com/ingress`. */
export function domainPrefixedPath(value: string, path: FieldPath): FieldError[] {
  if (value === '') return [field.required(path)];
  const slash = value.indexOf('/');
  const [domain, rest] = [value.slice(0, slash), value.slice(slash + 1)];
  if (slash < 1 || rest === '') {
    return [field.invalid(path, value, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  }
  const text = `Invalid path (regex used for validation is '${prefixedPath}')`;
  return [...dnsSubdomain(domain, path), ...(pathPattern.test(rest) ? [] : [field.invalid(path, rest, text)])];
}

export function atMostBytes(value: string | undefined, maximum: number, path: FieldPath): FieldError[] {
  return Buffer.byteLength(value ?? '') > maximum ? [field.tooLong(path, maximum)] : [];
}

/** Returns a check that reports each key that it has seen before. @param shown the value in the error */
export function unique(): (key: string, path: FieldPath, shown?: unknown) => FieldError[] {
  const seen = new Set<string>();
  return (key, path, shown = key) => {
    if (seen.has(key)) return [field.duplicate(path, shown)];
    seen.add(key);
    return [];
  };
}
