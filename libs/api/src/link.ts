import { type FieldSchema, getOrCreate, type ScalarSchema, type Schema, type StructSchema } from '#machinery';
import { accessMarkers } from './markers/access';
import { coreMarkers } from './markers/core';
import { type FieldMarkers, noMarkers, parseMarkers } from './markers/markers';
import { infrastructureMarkers } from './markers/infrastructure';
import { metaMarkers } from './markers/meta';
import { workloadsMarkers } from './markers/workloads';
import { type GoField, jsonFieldsOf } from './go-fields';
import { readDefinitions } from './read-definitions';

const markers = { ...accessMarkers, ...coreMarkers, ...infrastructureMarkers, ...metaMarkers, ...workloadsMarkers };

/** `[description, [[field, type, required, description], …]]`. tools/generate-api writes this format. */
type Definition = readonly [string, readonly (readonly [string, string, 0 | 1, string])[]];

/** Fields of `JSONSchemaProps` that hold a schema or something else. */
const schemaUnions = new Set(['items', 'additionalItems', 'additionalProperties']);

type Growing<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Creates the schemas from the generated definitions and the markers. There is one object per definition, which all references
 * share, so recursive types such as `JSONSchemaProps` are cycles.
 */
export function linkSchemas(): ReadonlyMap<string, StructSchema> {
  const definitions = JSON.parse(readDefinitions().toString()) as Readonly<Record<string, Definition>>;
  const structs = new Map<string, Growing<StructSchema>>();
  for (const [name, [description]] of Object.entries(definitions)) {
    structs.set(name, uniform({ type: 'struct', name, description, fields: {} }));
  }
  checkMarkers(definitions);

  for (const [name, struct] of structs) {
    const ownMarkers = factsOf(name);
    if (ownMarkers['*'] !== undefined) struct.atomic = true;
    const fields: Record<string, FieldSchema> = {};
    const goFields = jsonFieldsOf(name);
    for (const [field, type, required, description] of definitions[name]?.[1] ?? []) {
      const marker = ownMarkers[field] === undefined ? noMarkers : parseMarkers(ownMarkers[field]);
      const isUnion = name.endsWith('.JSONSchemaProps') && schemaUnions.has(field);
      const schema: Schema = isUnion ? uniform({ type: 'any', objects: struct }) : schemaOf(type, marker, structs);
      const { embedded, written, omitEmpty, omitZero } = layoutOf(schema, required === 1, goFields.get(field));
      // All field descriptions have the same keys, so that V8 gives them one hidden class.
      fields[field] = {
        schema,
        description,
        required: required === 1 || undefined,
        default: marker.default,
        patchStrategy: marker.patchStrategy,
        patchMergeKey: marker.patchMergeKey,
        embedded,
        written,
        omitEmpty,
        omitZero,
      };
    }
    struct.fields = fields;
  }
  return structs;
}

const unsetKeys = {
  type: undefined,
  format: undefined,
  name: undefined,
  description: undefined,
  fields: undefined,
  atomic: undefined,
  values: undefined,
  items: undefined,
  listType: undefined,
  mapKeys: undefined,
};

/** Gives schemas of all types one hidden class, so that the code that walks an object along its schema reads them without lookups. */
function uniform<const T extends Schema>(schema: T): T {
  return { ...unsetKeys, ...schema };
}

function factsOf(definition: string): Readonly<Record<string, string>> {
  const dot = definition.lastIndexOf('.');
  return markers[definition.slice(0, dot)]?.[definition.slice(dot + 1)] ?? {};
}

/**
 * How Go's `encoding/json` treats the field if it is not set or zero. `omitempty` has no effect on structs held by value, which
 * times, quantities and raw JSON are too.
 */
function layoutOf(schema: Schema, isRequired: boolean, field: GoField | undefined): Partial<FieldSchema> {
  if (field === undefined) return {};
  const { isPointer, omitEmpty, omitZero } = field;
  const isList = schema.type === 'list' || schema.type === 'map';
  if (schema.type === 'struct' && !isPointer) return omitZero ? {} : { embedded: true };
  const isOmitted = omitZero || (omitEmpty && (isPointer || isList || isPlainScalar(schema)));
  if (!isOmitted) {
    // Go writes null for unset pointers to scalars, but defaults and validation expect them to be absent.
    return isRequired || (isPointer && schema.type !== 'struct') ? {} : { written: true };
  }
  return {
    ...(isRequired ? { omitEmpty: true } : {}),
    ...(isPointer || isList ? {} : { omitZero: true }),
  };
}

function isPlainScalar(schema: Schema): boolean {
  if (schema.type === 'string') return schema.format !== 'date-time' && schema.format !== 'micro-time';
  return schema.type === 'integer' || schema.type === 'number' || schema.type === 'boolean';
}

const scalars = new Map<string, ScalarSchema>();

function scalar(text: string): ScalarSchema {
  return getOrCreate(scalars, text, () => {
    const [type, format] = text.split(':') as [ScalarSchema['type'], string | undefined];
    return uniform({ type, format });
  });
}

const quantity: Schema = uniform({ type: 'quantity' });
const intOrString: Schema = uniform({ type: 'int-or-string' });
const any: Schema = uniform({ type: 'any' });

function schemaOf(type: string, marker: FieldMarkers, structs: ReadonlyMap<string, StructSchema>): Schema {
  if (type.startsWith('[]')) {
    const items = schemaOf(type.slice(2), marker.quantity === true ? { quantity: true } : noMarkers, structs);
    return uniform({ type: 'list', items, listType: marker.listType, mapKeys: marker.mapKeys });
  }
  if (type.startsWith('{}')) {
    const values = schemaOf(type.slice(2), marker.quantity === true ? { quantity: true } : noMarkers, structs);
    return uniform({ type: 'map', values, atomic: marker.listType === 'atomic' || undefined });
  }
  if (type.startsWith('#')) {
    const struct = structs.get(type.slice(1));
    if (struct === undefined) throw new TypeError(`unknown definition ${type}`);
    return marker.granular === true ? granularView(struct) : struct;
  }
  if (type === 'int-or-string') return intOrString;
  if (type === 'any') return any;
  return marker.quantity === true ? quantity : scalar(type);
}

/** A copy of an atomic type whose fields have separate owners. `fields` is a getter, because the type may not be linked yet. */
function granularView(struct: StructSchema): StructSchema {
  return {
    type: 'struct',
    name: struct.name,
    description: struct.description,
    get fields() {
      return struct.fields;
    },
  };
}

/** Rejects markers about definitions and fields that do not exist. They may have been renamed, and would be ignored. */
function checkMarkers(definitions: Readonly<Record<string, Definition>>): void {
  for (const [goPackage, kinds] of Object.entries(markers)) {
    for (const [kind, fields] of Object.entries(kinds)) {
      const definition = definitions[`${goPackage}.${kind}`];
      if (definition === undefined) throw new TypeError(`markers name an unknown definition ${goPackage}.${kind}`);
      for (const field of Object.keys(fields)) {
        if (field !== '*' && !definition[1].some(([name]) => name === field)) {
          throw new TypeError(`markers name an unknown field ${kind}.${field}`);
        }
      }
    }
  }
}
