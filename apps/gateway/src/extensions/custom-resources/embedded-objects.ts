import { isSchema, type Schema } from '#kinds';
import {
  field,
  type FieldError,
  FieldPath,
  isDns1035Label,
  isObject,
  isPathSegmentName,
  type JsonValue,
  type ObjectMeta,
} from '#machinery';
import { validateObjectMeta } from '../../storage/registry/object-meta-validation';

/** Requires that embedded objects (`x-kubernetes-embedded-resource`) have a version, a kind and valid metadata. */
export function validateEmbeddedObjects(
  value: JsonValue,
  schema: Schema | undefined,
  path = FieldPath.root,
): FieldError[] {
  if (schema === undefined) return [];
  if (Array.isArray(value)) {
    const items = isSchema(schema.items) ? schema.items : undefined;
    return value.flatMap((item, index) => validateEmbeddedObjects(item, items, path.index(index)));
  }
  if (!isObject(value)) return [];
  const { properties = {}, additionalProperties } = schema;
  const errors = schema['x-kubernetes-embedded-resource'] === true ? validateObject(value, path) : [];
  const members = Object.entries(value).flatMap(([name, member]) => {
    if (Object.hasOwn(properties, name)) return validateEmbeddedObjects(member, properties[name], path.child(name));
    return isSchema(additionalProperties) ? validateEmbeddedObjects(member, additionalProperties, path.key(name)) : [];
  });
  return [...errors, ...members];
}

function validateObject(object: Readonly<Record<string, JsonValue>>, path: FieldPath): FieldError[] {
  const meta = isObject(object.metadata) ? (object.metadata as ObjectMeta) : undefined;
  const prefix = path.toString();
  // Embedded objects need no name, and may be in any namespace.
  const problems =
    meta === undefined
      ? []
      : validateObjectMeta({ name: 'fake', ...meta, namespace: meta.namespace ?? 'fake' }, true, (name) =>
          isPathSegmentName(name),
        );
  return [
    ...(['apiVersion', 'kind'] as const).flatMap((name) => validateTypeField(name, object[name], path.child(name))),
    ...problems.map((error) => ({ ...error, field: `${prefix}.${error.field}` })),
  ];
}

function validateTypeField(name: 'apiVersion' | 'kind', value: JsonValue | undefined, path: FieldPath): FieldError[] {
  if (value === undefined) return [field.required(path)];
  if (typeof value !== 'string') return [field.invalid(path, value, 'must be a string')];
  if (value === '') return [field.invalid(path, value, 'must not be empty')];
  if (name === 'apiVersion') {
    return value.split('/').length > 2 ? [field.invalid(path, value, `unexpected GroupVersion string: ${value}`)] : [];
  }
  const problems = isDns1035Label(value.toLowerCase());
  const text = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
  return problems.length === 0 ? [] : [field.invalid(path, value, text)];
}
