import { compilePattern } from '#cel';
import { field, type FieldError, type FieldPath } from '#machinery';
import { conditionsOf, isSchema, membersOf, propertiesOf, type Schema } from './schema';

type Place = 'root' | 'items' | 'fields';

const missingType: Readonly<Record<Place, string>> = {
  root: 'must not be empty at the root',
  items: 'must not be empty for specified array items',
  fields: 'must not be empty for specified object fields',
};

/**
 * The rules for structural schemas: every field has a type, and `allOf`, `anyOf`, `oneOf` and `not` hold only
 * conditions for fields that are also specified outside of them. Pruning and defaulting depend on this.
 */
export function validateStructure(schema: Schema, path: FieldPath): FieldError[] {
  return [
    ...validateLevel(schema, path, 'root'),
    ...conditionsOf(schema, path).flatMap(([part, at]) => validateCompleteness(part, schema, at, path)),
  ];
}

function validateLevel(schema: Schema, path: FieldPath, place: Place): FieldError[] {
  const { type = '' } = schema;
  const errors = membersOf(schema, path).flatMap(([member, at]) =>
    validateLevel(member, at, member === schema.items ? 'items' : 'fields'),
  );
  if (type === 'array' && !isSchema(schema.items))
    errors.push(field.required(path.child('items'), 'must be specified'));
  errors.push(...conditionsOf(withoutIntOrString(schema), path).flatMap(([part, at]) => validateCondition(part, at)));
  errors.push(...validatePattern(schema, path), ...validateIntOrString(schema, path));
  if (place === 'root' && schema.additionalProperties !== undefined) {
    errors.push(field.forbidden(path.child('additionalProperties'), 'must not be used at the root'));
  }
  const isEmbedded = schema['x-kubernetes-embedded-resource'] === true;
  const isFree =
    schema['x-kubernetes-int-or-string'] === true || schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (isEmbedded) errors.push(...validateEmbedded(schema, path));
  else if (type === '' && !isFree) errors.push(field.required(path.child('type'), missingType[place]));
  if (place === 'root' && type !== '' && type !== 'object') {
    errors.push(field.invalid(path.child('type'), type, 'must be object at the root'));
  }
  return isEmbedded || place === 'root' ? [...errors, ...validateTypeMeta(schema, path, place)] : errors;
}

function validatePattern({ pattern = '' }: Schema, path: FieldPath): FieldError[] {
  try {
    if (pattern !== '') compilePattern(pattern);
    return [];
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const text = `must be a valid regular expression, but isn't: ${error.message}`;
    return [field.invalid(path.child('pattern'), pattern, text)];
  }
}

function validateIntOrString(schema: Schema, path: FieldPath): FieldError[] {
  if (schema['x-kubernetes-int-or-string'] !== true) return [];
  return (['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource'] as const)
    .filter((name) => schema[name] === true)
    .map((name) => field.invalid(path.child(name), true, 'must be false if x-kubernetes-int-or-string is true'));
}

function validateEmbedded(schema: Schema, path: FieldPath): FieldError[] {
  const { type = '', properties = {}, additionalProperties } = schema;
  const errors: FieldError[] = [];
  if (Object.keys(properties).length === 0 && schema['x-kubernetes-preserve-unknown-fields'] !== true) {
    const text =
      'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields';
    errors.push(field.required(path.child('properties'), text));
  }
  if (type !== 'object') {
    const text = 'must be object if x-kubernetes-embedded-resource is true';
    errors.push(type === '' ? field.required(path.child('type'), text) : field.invalid(path.child('type'), type, text));
  }
  if (additionalProperties === undefined) return errors;
  const text = 'must not be used if x-kubernetes-embedded-resource is set';
  return [...errors, field.forbidden(path.child('additionalProperties'), text)];
}

/** Checks `apiVersion`, `kind` and `metadata`, which every object has. Of the root's metadata, a schema can only restrict names. */
function validateTypeMeta({ properties = {} }: Schema, path: FieldPath, level: Place): FieldError[] {
  const place = path.child('properties');
  const errors = ['apiVersion', 'kind'].flatMap((name) => {
    const { type = '' } = properties[name] ?? { type: 'string' };
    return type === 'string' ? [] : [field.invalid(place.key(name).child('type'), type, 'must be string')];
  });
  const { metadata } = properties;
  if (metadata === undefined) return errors;
  const at = place.key('metadata');
  const { type = '' } = metadata;
  if (type !== 'object') errors.push(field.invalid(at.child('type'), type, 'must be object'));
  const isRestriction = Object.keys(metadata.properties ?? {}).every(
    (name) => name === 'name' || name === 'generateName',
  );
  const ignored = ['type', 'default', 'properties', 'example', 'externalDocs'];
  if (level !== 'root' || (isRestriction && Object.keys(metadata).every((name) => ignored.includes(name))))
    return errors;
  const text = 'must not specify anything other than name and generateName, but metadata is implicitly specified';
  return [...errors, field.forbidden(at, text)];
}

/** Removes the `anyOf` that may repeat `x-kubernetes-int-or-string` in terms of plain OpenAPI. */
function withoutIntOrString(schema: Schema): Schema {
  if (isIntOrString(schema.anyOf)) return { ...schema, anyOf: undefined };
  const [first, ...others] = schema.allOf ?? [];
  return isIntOrString(first?.anyOf) ? { ...schema, allOf: [{ ...first, anyOf: undefined }, ...others] } : schema;
}

function isIntOrString(parts: readonly Schema[] | undefined): boolean {
  return JSON.stringify(parts) === '[{"type":"integer"},{"type":"string"}]';
}

/** Keywords that define structure instead of restricting values, which only the outer schema may do. */
const forbidden = [
  ['default', 'undefined'],
  ['additionalProperties', 'undefined'],
  ['type', 'empty'],
  ['title', 'empty'],
  ['description', 'empty'],
  ['nullable', 'false'],
  ['x-kubernetes-preserve-unknown-fields', 'false'],
  ['x-kubernetes-embedded-resource', 'false'],
  ['x-kubernetes-int-or-string', 'false'],
  ['x-kubernetes-list-map-keys', 'empty'],
  ['x-kubernetes-list-type', 'undefined'],
  ['x-kubernetes-map-type', 'undefined'],
  ['x-kubernetes-validations', 'empty'],
] as const;

function validateCondition(schema: Schema, path: FieldPath): FieldError[] {
  const errors = forbidden
    .filter(([name]) => schema[name] !== undefined && schema[name] !== false)
    .map(([name, wanted]) => field.forbidden(path.child(name), `must be ${wanted} to be structural`));
  errors.push(...validatePattern(schema, path));
  if (schema.properties?.metadata !== undefined) {
    errors.push(field.forbidden(path.child('properties').key('metadata'), 'must not be specified in a nested context'));
  }
  const parts = [...membersOf({ ...schema, additionalProperties: undefined }, path), ...conditionsOf(schema, path)];
  return [...errors, ...parts.flatMap(([part, at]) => validateCondition(part, at))];
}

/** Requires that fields in `allOf`, `anyOf`, `oneOf` and `not` are also specified outside of them. */
function validateCompleteness(part: Schema, whole: Schema, path: FieldPath, wholePath: FieldPath): FieldError[] {
  const errors = conditionsOf(part, path).flatMap(([condition, at]) =>
    validateCompleteness(condition, whole, at, wholePath),
  );
  for (const [name, property] of propertiesOf(part)) {
    const specified = Object.hasOwn(whole.properties ?? {}, name) ? whole.properties?.[name] : undefined;
    const at = path.child('properties').key(name);
    const place = wholePath.child('properties').key(name);
    if (specified === undefined) errors.push(field.required(place, `because it is defined in ${at.toString()}`));
    else errors.push(...validateCompleteness(property, specified, at, place));
  }
  if (!isSchema(part.items)) return errors;
  const [at, place] = [path.child('items'), wholePath.child('items')];
  if (!isSchema(whole.items)) return [...errors, field.required(place, `because it is defined in ${at.toString()}`)];
  return [...errors, ...validateCompleteness(part.items, whole.items, at, place)];
}
