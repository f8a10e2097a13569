import { isObject, jsonEquals } from './json-tree';

/** A field that differs between two states of an object. */
export interface FieldChange {
  /** `spec.template.spec.containers[name=web].image`; '' for the whole object. */
  readonly path: string;
  /** Absent if the field is new. */
  readonly before?: unknown;
  /** Absent if the field was removed. */
  readonly after?: unknown;
}

const plainName = /^[\w-]+$/;

/** The smallest parts that differ. Lists of named elements, such as containers, are compared by name. */
export function differences(before: unknown, after: unknown, path = ''): readonly FieldChange[] {
  if (jsonEquals(before, after)) return [];
  if (isObject(before) && isObject(after)) {
    const names = [...new Set([...Object.keys(before), ...Object.keys(after)])];
    return names.flatMap((name) => differences(before[name], after[name], memberPath(path, name)));
  }
  if (Array.isArray(before) && Array.isArray(after)) {
    const [old, now] = [byName(before), byName(after)];
    if (old !== undefined && now !== undefined) {
      const names = [...new Set([...old.keys(), ...now.keys()])];
      return names.flatMap((name) => differences(old.get(name), now.get(name), `${path}[name=${name}]`));
    }
  }
  return [{ path, ...(before === undefined ? {} : { before }), ...(after === undefined ? {} : { after }) }];
}

function memberPath(path: string, name: string): string {
  if (!plainName.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path === '' ? name : `${path}.${name}`;
}

/** Undefined unless all elements have different names. */
function byName(list: readonly unknown[]): ReadonlyMap<string, unknown> | undefined {
  const named = new Map<string, unknown>();
  for (const element of list) {
    const name = isObject(element) ? element['name'] : undefined;
    if (typeof name !== 'string' || named.has(name)) return undefined;
    named.set(name, element);
  }
  return named;
}
