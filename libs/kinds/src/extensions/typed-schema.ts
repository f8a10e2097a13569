import { schemaFor } from '#api';
import { type FieldSchema, freeForm, type Schema as TypedSchema, type StructSchema } from '#machinery';
import { isSchema, type Schema } from './schema';

const metadata = schemaFor('', 'v1', 'ConfigMap').fields.metadata?.schema ?? freeForm;

/** The fields that every object has, also one that is embedded in another. */
const objectFields: Readonly<Record<string, FieldSchema>> = {
  apiVersion: { schema: { type: 'string' }, description: '' },
  kind: { schema: { type: 'string' }, description: '' },
  metadata: { schema: metadata, description: '' },
};

/** Converts the schema of a custom resource to the schema of the decoder and of server-side apply. */
export function typedSchema(schema: Schema | undefined, name: string): StructSchema {
  const root = schema ?? { 'x-kubernetes-preserve-unknown-fields': true };
  return {
    ...structOf(root),
    name,
    description: schema?.description ?? '',
    fields: { ...fieldsOf(root), ...objectFields },
  };
}

function convert(schema: Schema): TypedSchema {
  const { type = '', items, additionalProperties, properties } = schema;
  if (schema['x-kubernetes-int-or-string'] === true) return { type: 'int-or-string' };
  const atomic = schema['x-kubernetes-map-type'] === 'atomic';
  const isOpen = schema['x-kubernetes-preserve-unknown-fields'] === true;
  switch (type) {
    case 'array': {
      const listType = schema['x-kubernetes-list-type'] ?? 'atomic';
      return {
        type: 'list',
        items: isSchema(items) ? convert(items) : freeForm,
        ...(listType === 'set' || listType === 'map' ? { listType } : {}),
        ...(listType === 'map' ? { mapKeys: schema['x-kubernetes-list-map-keys'] ?? [] } : {}),
      };
    }
    case 'string':
    case 'integer':
    case 'number':
    case 'boolean':
      return { type };
    default:
      if (isSchema(additionalProperties)) return { type: 'map', values: convert(additionalProperties), atomic };
      if (additionalProperties === true) return { type: 'map', values: freeForm, atomic };
      if (isOpen && properties === undefined && schema['x-kubernetes-embedded-resource'] !== true) {
        return atomic ? { type: 'any' } : freeForm;
      }
      return structOf(schema);
  }
}

function structOf(schema: Schema): StructSchema {
  return {
    type: 'struct',
    name: '',
    description: '',
    unstructured: true,
    fields: fieldsOf(schema),
    ...(schema['x-kubernetes-preserve-unknown-fields'] === true ? { others: freeForm } : {}),
    ...(schema['x-kubernetes-map-type'] === 'atomic' ? { atomic: true } : {}),
  };
}

function fieldsOf(schema: Schema): Readonly<Record<string, FieldSchema>> {
  const { properties = {} } = schema;
  const own = Object.entries(properties).map(
    ([name, property]) => [name, { schema: convert(property), description: property.description ?? '' }] as const,
  );
  return { ...Object.fromEntries(own), ...(schema['x-kubernetes-embedded-resource'] === true ? objectFields : {}) };
}
