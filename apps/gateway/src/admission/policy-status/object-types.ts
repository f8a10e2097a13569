import { type CelType, listOf, mapOf, structOf, types } from '#cel';
import { ruleTypeOf } from '#kinds/rules';
import { getOrCreate, type Schema } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

const converted = new WeakMap<ServedResource, CelType>();

/** The type of a resource's objects in expressions. */
export function objectTypeOf(resource: ServedResource): CelType {
  return getOrCreate(converted, resource, () => {
    const own = typeOf(resource.schema, resource.definition.kind, new Set());
    const { openApiSchema } = resource.strategy;
    const custom = openApiSchema && ruleTypeOf(openApiSchema, true, resource.definition.kind)?.type;
    // Rules of custom resources see only the name in the metadata, policies see all of it.
    const metadata = own.fields?.get('metadata') ?? types.dyn;
    return custom === undefined
      ? own
      : structOf(custom.name, new Map([...(custom.fields ?? []), ['metadata', metadata]]));
  });
}

/** @param around the structs that contain this one. A struct that contains itself has no type there */
function typeOf(schema: Schema, name: string, around: ReadonlySet<Schema>): CelType {
  switch (schema.type) {
    case 'integer':
      return types.int;
    case 'number':
      return types.double;
    case 'boolean':
      return types.bool;
    case 'quantity':
      return types.string;
    case 'string':
      if (schema.format === 'byte') return types.bytes;
      return schema.format === 'date-time' || schema.format === 'micro-time' ? types.timestamp : types.string;
    case 'list':
      return listOf(typeOf(schema.items, `${name}.@idx`, around));
    case 'map':
      return schema.deduced === true ? types.dyn : mapOf(types.string, typeOf(schema.values, `${name}.@elem`, around));
    case 'struct': {
      if (around.has(schema)) return types.dyn;
      const inside = new Set([...around, schema]);
      const fields = Object.entries(schema.fields).map(
        ([field, { schema: own }]) => [field, typeOf(own, `${name}.${field}`, inside)] as const,
      );
      return structOf(name, new Map(fields));
    }
    default:
      return types.dyn;
  }
}
