import { FieldPath } from '#machinery';
import { isSchema, type Schema } from './schema';

const STEP = /\.([^.[\]]+)|\['((?:[^'\\]|\\[^])*)'\]/y;

export type ResolvedPath = { readonly path: string; readonly schema: Schema } | { readonly problem: string };

/**
 * Finds the field of a path such as `.spec['my-field']`, for the `fieldPath` of a rule or a selectable field.
 * @returns the path as errors show it and the field's schema, or upstream's text for the problem
 */
export function resolveFieldPath(text: string, root: Schema, allowsBrackets = true): ResolvedPath {
  const unknown = { problem: 'does not refer to a valid field' };
  let path = FieldPath.root;
  let schema = root;
  let position = 0;
  while (position < text.length) {
    if (text[position] === '[' && !allowsBrackets) return { problem: 'array notation is not allowed' };
    STEP.lastIndex = position;
    const match = STEP.exec(text);
    if (match === null) {
      const rest = text.slice(position);
      if (rest === '.') return { problem: 'unexpected end of JSON path' };
      return /^[.[]/.test(rest) ? unknown : { problem: `expected [ or . but got: ${/^\]|^[^.[\]]*/.exec(rest)?.[0]}` };
    }
    const name = match[1] ?? (match[2] ?? '').replace(/\\([^])/g, '$1');
    const { properties, additionalProperties } = schema;
    if (properties !== undefined) {
      if (!Object.hasOwn(properties, name)) return unknown;
      path = path.child(name);
      schema = properties[name] ?? {};
    } else {
      if (!isSchema(additionalProperties)) return unknown;
      path = path.key(name);
      schema = additionalProperties;
    }
    position += match[0].length;
  }
  return { path: path.toString(), schema };
}
