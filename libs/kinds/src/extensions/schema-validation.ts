import { field, type FieldError, FieldPath } from '#machinery';
import { oneOf } from '../validation/checks';
import { validateDefaults } from './default-validation';
import { validateRuleFields, validateRules } from './rule-checks';
import { allSchemas, childrenOf, isSchema, propertiesOf, type Schema } from './schema';
import { validateStructure } from './structural-schema-validation';

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const unsupported = ['$ref', 'additionalItems', 'definitions', 'dependencies', 'id', 'patternProperties'] as const;

/** Keywords that the root may have with the subresource `status`, in the order of upstream's error. */
const rootFields: readonly string[] = [
  'description',
  'type',
  'format',
  'title',
  'maximum',
  'exclusiveMaximum',
  'minimum',
  'exclusiveMinimum',
  'maxLength',
  'minLength',
  'pattern',
  'maxItems',
  'minItems',
  'uniqueItems',
  'multipleOf',
  'required',
  'items',
  'properties',
  'externalDocs',
  'example',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-validations',
];
const shownRootFields = rootFields
  .map((name) =>
    name.replace('x-kubernetes-', '-x-').replace(/(?:^|-)([a-z])/g, (_match, letter: string) => letter.toUpperCase()),
  )
  .join(' ');

/** Keeps the recursion over a schema within the stack. Upstream has no limit. */
const maximumDepth = 200;

/** Validates the schema of a version, with its defaults and rules. */
export function validateSchema(schema: Schema, path: FieldPath, hasStatus: boolean): FieldError[] {
  if (isDeeperThan(schema, maximumDepth)) {
    return [field.forbidden(path, `must not be nested more than ${maximumDepth} levels deep`)];
  }
  const errors = hasStatus ? validateRootFields(schema, path) : [];
  if (schema.nullable === true) {
    errors.push(field.forbidden(path.child('nullable'), 'nullable cannot be true at the root'));
  }
  const own = validateNode(schema, path, { isRoot: true });
  const parts = [...allSchemas(schema)];
  // Upstream cannot convert such schemas to structural ones, and then does not report errors in their structure.
  if (parts.some(isUnsupported)) {
    const text = "OpenAPIV3Schema 'schema' is not supported";
    return errors.length + own.length > 0 ? [...errors, ...own] : [field.invalid(path, '', text)];
  }
  let structural = validateStructure(schema, path);
  if (structural.length === 0) structural = validateDefaults(schema, path);
  const isTyped = structural.length + own.length === 0;
  return [...errors, ...structural, ...own, ...(isTyped ? validateRules(schema, path) : [])];
}

function isDeeperThan(schema: Schema, depth: number): boolean {
  return depth === 0 || childrenOf(schema, FieldPath.root).some(([child]) => isDeeperThan(child, depth - 1));
}

function validateRootFields(schema: Schema, path: FieldPath): FieldError[] {
  const { type = 'object' } = schema;
  if (type !== 'object') {
    const text = 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled';
    return [field.invalid(path.child('type'), type, text)];
  }
  if (Object.keys(schema).every((name) => rootFields.includes(name))) return [];
  const text = `only [${shownRootFields}] fields are allowed at the root of the schema if the status subresource is enabled`;
  return [field.invalid(path, schema, text)];
}

function isUnsupported(schema: Schema): boolean {
  return (
    schema.$schema !== undefined ||
    unsupported.some((name) => schema[name] !== undefined && schema[name] !== '') ||
    isTuple(schema) ||
    schema['x-kubernetes-preserve-unknown-fields'] === false
  );
}

function isTuple({ items }: Schema): boolean {
  return Array.isArray(items) && items.length > 0;
}

interface Position {
  readonly isRoot?: boolean;
  /** Within `apiVersion`, `kind` or `metadata` of an object. */
  readonly isInMeta?: boolean;
  /** Why the schema may not have a default. */
  readonly withoutDefault?: string;
}

function positionOf(child: Schema, parent: Schema, { isRoot = false, ...position }: Position): Position {
  if (child === parent.additionalProperties && position.isInMeta === true) {
    return { ...position, withoutDefault: 'inside additionalProperties applying to object metadata' };
  }
  if (!isRoot && parent['x-kubernetes-embedded-resource'] !== true) return position;
  const name = ['apiVersion', 'kind', 'metadata'].find((one) => parent.properties?.[one] === child);
  if (name === undefined) return position;
  return { ...position, isInMeta: true, ...(isRoot ? { withoutDefault: `in top-level ${name}` } : {}) };
}

/** Checks the rules that apply to a schema and all its subschemas. */
function validateNode(schema: Schema, path: FieldPath, position: Position): FieldError[] {
  const { type = '', properties = {}, additionalProperties = true } = schema;
  const errors = unsupported
    .filter((name) => schema[name] !== undefined)
    .map((name) => field.forbidden(path.child(name), `${name} is not supported`));
  if (schema.uniqueItems === true) {
    const text = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic';
    errors.push(field.forbidden(path.child('uniqueItems'), text));
  }
  if (Object.keys(properties).length > 0 && additionalProperties !== true) {
    const text = 'additionalProperties and properties are mutual exclusive';
    errors.push(field.forbidden(path.child('additionalProperties'), text));
  }
  if (isTuple(schema)) {
    errors.push(field.forbidden(path.child('items'), 'items must be a schema object and not an array'));
  }
  if (type !== '') errors.push(...oneOf(type, types, path.child('type')));
  if (type === 'null') {
    errors.push(field.forbidden(path.child('type'), 'type cannot be set to null, use nullable as an alternative'));
  }
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    errors.push(field.invalid(path.child('x-kubernetes-preserve-unknown-fields'), false, 'must be true or undefined'));
  }
  if (schema.default !== undefined && position.withoutDefault !== undefined) {
    errors.push(field.forbidden(path.child('default'), `must not be set ${position.withoutDefault}`));
  }
  if (position.isInMeta === true && schema['x-kubernetes-embedded-resource'] === true) {
    const text = 'must not be used inside of resource meta';
    errors.push(field.forbidden(path.child('x-kubernetes-embedded-resource'), text));
  }
  return [
    ...errors,
    ...validateMapType(schema, path),
    ...validateListType(schema, path),
    ...validateRuleFields(schema, path),
    ...childrenOf(schema, path).flatMap(([child, at]) => validateNode(child, at, positionOf(child, schema, position))),
  ];
}

function requireType({ type = '' }: Schema, wanted: string, path: FieldPath, text: string): FieldError[] {
  if (type === wanted) return [];
  return [type === '' ? field.required(path.child('type'), text) : field.invalid(path.child('type'), type, text)];
}

function validateMapType(schema: Schema, path: FieldPath): FieldError[] {
  const mapType = schema['x-kubernetes-map-type'];
  if (mapType === undefined) return [];
  return [
    ...requireType(schema, 'object', path, 'must be object if x-kubernetes-map-type is specified'),
    ...oneOf(mapType, ['atomic', 'granular'], path.child('x-kubernetes-map-type')),
  ];
}

function validateListType(schema: Schema, path: FieldPath): FieldError[] {
  const listType = schema['x-kubernetes-list-type'];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const place = path.child('x-kubernetes-list-type');
  const errors: FieldError[] = [];
  if (listType !== undefined) {
    errors.push(
      ...requireType(schema, 'array', path, 'must be array if x-kubernetes-list-type is specified'),
      ...oneOf(listType, ['atomic', 'set', 'map'], place),
    );
  }
  const { items } = schema;
  if ((listType === 'map' || listType === 'set') && isSchema(items) && items.nullable === true) {
    const text = `cannot be nullable when x-kubernetes-list-type is ${listType}`;
    errors.push(field.forbidden(path.child('items', 'nullable'), text));
  }
  if (listType === 'map') return [...errors, ...validateMapKeys(schema, keys, path)];
  if (keys.length > 0) {
    const text = 'must be map if x-kubernetes-list-map-keys is non-empty';
    errors.push(listType === undefined ? field.required(place, text) : field.invalid(place, listType, text));
  }
  if (listType === 'set' && schema.type === 'array' && isSchema(items))
    errors.push(...validateSetItem(items, path.child('items')));
  return errors;
}

/** Only atomic items can be compared as a whole. */
function validateSetItem(items: Schema, path: FieldPath): FieldError[] {
  const mapType = items['x-kubernetes-map-type'];
  const listType = items['x-kubernetes-list-type'] ?? 'atomic';
  const text = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  if (items.type === 'object' && mapType !== 'atomic') {
    return [field.invalid(path.child('x-kubernetes-map-type'), items['x-kubernetes-list-type'] ?? null, text)];
  }
  if (items.type !== 'array' || listType === 'atomic') return [];
  return [field.invalid(path.child('x-kubernetes-list-type'), listType, text)];
}

/** Requires that the keys of a list with the type `map` are scalar properties that every item has. */
function validateMapKeys({ items }: Schema, keys: readonly string[], path: FieldPath): FieldError[] {
  const place = path.child('x-kubernetes-list-map-keys');
  const at = path.child('items');
  const errors: FieldError[] = [];
  if (keys.length === 0) {
    errors.push(field.required(place, 'must not be empty if x-kubernetes-list-type is map'));
  }
  if (items === undefined) {
    return [...errors, field.required(at, 'must have a schema if x-kubernetes-list-type is map')];
  }
  if (!isSchema(items)) {
    return [...errors, field.invalid(at, items, 'must only have a single schema if x-kubernetes-list-type is map')];
  }
  const isObject = items.type === 'object';
  if (!isObject) {
    const text = "must be object if parent array's x-kubernetes-list-type is map";
    errors.push(field.invalid(at.child('type'), items.type ?? '', text));
  }
  const properties = new Map(propertiesOf(items));
  const required = new Set(items.required);
  const seen = new Set<string>();
  for (const key of keys) {
    const property = properties.get(key);
    if (isObject && property === undefined) {
      errors.push(field.invalid(place, keys, 'entries must all be names of item properties'));
    }
    if (isObject && seen.has(key)) errors.push(field.invalid(place, keys, 'must not contain duplicate entries'));
    seen.add(key);
    if (property === undefined) continue;
    const where = at.child('properties').key(key);
    if (isObject && (property.type === 'array' || property.type === 'object')) {
      // Upstream shows the type of the item.
      const text = "must be a scalar type if parent array's x-kubernetes-list-type is map";
      errors.push(field.invalid(where.child('type'), items.type, text));
    }
    const isKey = 'this property is in x-kubernetes-list-map-keys, so it';
    if (property.default === undefined && !required.has(key)) {
      errors.push(field.required(where.child('default'), `${isKey} must have a default or be a required property`));
    }
    if (property.nullable === true)
      errors.push(field.forbidden(where.child('nullable'), `${isKey} cannot be nullable`));
  }
  return errors;
}
