import { tryParseJson } from '#machinery';

/** The fields of a line that is a JSON object. Undefined for other lines. */
export function fieldsOf(text: string): Readonly<Record<string, unknown>> | undefined {
  if (!/^\s*\{/.test(text)) return undefined;
  return tryParseJson(text) as Record<string, unknown> | undefined;
}

/** The value at a path such as `http.status`, which may also be the name of a field. */
export function fieldAt(fields: Readonly<Record<string, unknown>>, path: string): unknown {
  if (Object.hasOwn(fields, path)) return fields[path];
  for (let dot = path.indexOf('.'); dot > 0; dot = path.indexOf('.', dot + 1)) {
    const inner = Object.hasOwn(fields, path.slice(0, dot)) ? fields[path.slice(0, dot)] : undefined;
    if (typeof inner !== 'object' || inner === null) continue;
    const value = fieldAt(inner as Record<string, unknown>, path.slice(dot + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}
