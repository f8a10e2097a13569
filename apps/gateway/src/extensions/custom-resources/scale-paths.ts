import { type CustomResourceSubresourceScale } from '#api';
import {
  copyJson,
  type DeepReadonly,
  encodeJson,
  field,
  type FieldError,
  isObject,
  type JsonObject,
  type JsonValue,
  setOwn,
} from '#machinery';

const MAX_INT32 = 0x7fffffff;

/** Reads the value of a simple path such as `.spec.replicas`. Undefined if it is not set. */
export function valueAt(object: DeepReadonly<JsonValue>, path: string): JsonValue | undefined {
  let value = object as JsonValue | undefined;
  for (const name of path.replace(/^\./, '').split('.')) {
    value = isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
  }
  return value;
}

/** Returns a copy of the object with another value at a path. Objects on the way are created. */
export function withValueAt(object: DeepReadonly<JsonObject>, path: string, value: JsonValue): JsonObject {
  const copy = copyJson(object) as JsonObject;
  const names = path.replace(/^\./, '').split('.');
  const last = names.pop() ?? '';
  let parent = copy;
  for (const name of names) {
    const next = parent[name];
    const child: JsonObject = isObject(next) ? next : {};
    setOwn(parent, name, child);
    parent = child;
  }
  setOwn(parent, last, value);
  return copy;
}

type Paths = DeepReadonly<CustomResourceSubresourceScale> | undefined;

/** Checks that the number of replicas that `scale` shows is one. */
export function validateScaleSpec(object: JsonValue, paths: Paths): FieldError[] {
  return paths === undefined ? [] : validateReplicas(object, paths.specReplicasPath);
}

/** The same for the replicas and the selector in the status. */
export function validateScaleStatus(object: JsonValue, paths: Paths): FieldError[] {
  if (paths === undefined) return [];
  const { statusReplicasPath, labelSelectorPath = '' } = paths;
  const selector = labelSelectorPath === '' ? undefined : valueAt(object, labelSelectorPath);
  const errors = validateReplicas(object, statusReplicasPath);
  if (selector === undefined || typeof selector === 'string') return errors;
  return [...errors, field.invalid(labelSelectorPath, '', accessorError(labelSelectorPath, selector, 'string'))];
}

function validateReplicas(object: JsonValue, path: string): FieldError[] {
  const value = valueAt(object, path);
  if (value === undefined) return [];
  if (typeof value !== 'bigint' && !Number.isInteger(value)) {
    return [field.invalid(path, 0, accessorError(path, value, 'int64'))];
  }
  if (Number(value) < 0) return [field.invalid(path, value, 'should be a non-negative integer')];
  if (Number(value) <= MAX_INT32) return [];
  return [field.invalid(path, value, `should be less than or equal to ${MAX_INT32}`)];
}

function accessorError(path: string, value: JsonValue, wanted: string): string {
  const shown = typeof value === 'object' ? encodeJson(value) : String(value);
  const given = typeof value === 'number' ? 'float64' : typeof value === 'boolean' ? 'bool' : typeof value;
  return `${path} accessor error: ${shown} is of the type ${given}, expected ${wanted}`;
}
