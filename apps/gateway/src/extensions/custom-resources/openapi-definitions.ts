import { createHash } from 'node:crypto';
import { type CustomDefinitions, openApiDefinitionName, type OpenApiObject, schemaFor } from '#api';
import { isSchema, type ResourceStrategy, type Schema } from '#kinds';
import { encodeJson, getOrCreate } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';

type Dialect = 'v2' | 'v3';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';

/** The OpenAPI definitions of custom resources and their lists, for `kubectl explain` and for validation by clients. */
export function customDefinitions(resources: readonly ServedResource[], dialect: Dialect): CustomDefinitions {
  const definitions: Record<string, OpenApiObject> = {};
  for (const { isCustom, definition, strategy } of resources) {
    if (!isCustom) continue;
    const { group, version, kind, listKind, plural } = definition;
    const name = openApiDefinitionName(definition);
    definitions[name] = {
      ...rootObject(strategy.openApiSchema, dialect),
      'x-kubernetes-group-version-kind': [{ group, version, kind }],
    };
    definitions[openApiDefinitionName({ group, version, kind: listKind })] = {
      description: `${listKind} is a list of ${kind}`,
      type: 'object',
      required: ['items'],
      properties: {
        ...typeMeta(),
        items: { description: `List of ${plural}`, type: 'array', items: { $ref: reference(dialect, name) } },
        metadata: referenceTo(dialect, `${META}.ListMeta`, 'Standard list metadata.'),
      },
      'x-kubernetes-group-version-kind': [{ group, version, kind: listKind }],
    };
  }
  return definitions;
}

const digests = new WeakMap<Schema, string>();

/** Stands for the definitions of custom resources in the hashes of OpenAPI documents. Each schema is read only once. */
export function schemaDigests(resources: readonly ServedResource[]): CustomDefinitions {
  const custom = resources.filter(({ isCustom }) => isCustom);
  return Object.fromEntries(
    custom.map(({ definition, strategy }) => [openApiDefinitionName(definition), { digest: digestOf(strategy) }]),
  );
}

function digestOf({ openApiSchema: schema }: ResourceStrategy): string {
  if (schema === undefined) return '';
  return getOrCreate(digests, schema, () => createHash('sha256').update(encodeJson(schema)).digest('base64'));
}

function rootObject(schema: Schema | undefined, dialect: Dialect): OpenApiObject {
  if (dialect === 'v2' && (schema === undefined || isOpen(schema))) return { type: 'object' };
  const own = schema === undefined ? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } : schema;
  // The v2 document must fit into Protobuf, whose limits are doubles.
  const readable = dialect === 'v2' ? (JSON.parse(encodeJson(own)) as Schema) : own;
  const { properties = {}, ...rest } = convert(readable, dialect) as { properties?: object };
  return { ...rest, properties: { ...properties, ...objectFields(dialect) } };
}

function isOpen(schema: Schema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true;
}

/**
 * OpenAPI v2 cannot express everything. What it cannot is left out, so that clients that validate with the document accept every
 * valid object.
 */
function convert(schema: Schema, dialect: Dialect): OpenApiObject {
  const { properties, additionalProperties, items, example: _example, externalDocs: _docs, ...rest } = schema;
  const isEmbedded = schema['x-kubernetes-embedded-resource'] === true;
  const members = {
    ...(properties === undefined && !isEmbedded
      ? {}
      : { properties: { ...convertAll(properties, dialect), ...(isEmbedded ? objectFields(dialect) : {}) } }),
    ...(additionalProperties === undefined
      ? {}
      : {
          additionalProperties: isSchema(additionalProperties)
            ? convert(additionalProperties, dialect)
            : additionalProperties,
        }),
    ...(isSchema(items) ? { items: convert(items, dialect) } : {}),
  };
  const required = isEmbedded ? { required: ['kind', 'apiVersion', ...(schema.required ?? [])] } : {};
  if (dialect === 'v3') {
    const isIntOrString = schema['x-kubernetes-int-or-string'] === true && schema.anyOf === undefined;
    const anyOf = isIntOrString ? { anyOf: [{ type: 'integer' }, { type: 'string' }] } : {};
    return { ...rest, ...anyOf, ...required, ...members };
  }
  const { oneOf: _1, anyOf: _2, allOf: _3, not: _4, default: _5, nullable = false, type, ...v2 } = rest;
  if (nullable || isOpen(schema) || schema['x-kubernetes-int-or-string'] === true) {
    const { required: _required, ...open } = v2;
    return open;
  }
  const needed = (v2.required ?? []).filter((name) => properties?.[name]?.nullable !== true);
  const { required: _required, ...others } = v2;
  return { ...others, type, ...(needed.length === 0 ? {} : { required: needed }), ...required, ...members };
}

function convertAll(properties: Schema['properties'] = {}, dialect: Dialect): Record<string, OpenApiObject> {
  return Object.fromEntries(Object.entries(properties).map(([name, schema]) => [name, convert(schema, dialect)]));
}

/** `apiVersion` and `kind`, described as in built-in kinds. */
function typeMeta(): Record<string, OpenApiObject> {
  const { apiVersion, kind } = schemaFor('', 'v1', 'ConfigMap').fields;
  return {
    apiVersion: { description: apiVersion?.description, type: 'string' },
    kind: { description: kind?.description, type: 'string' },
  };
}

function objectFields(dialect: Dialect): Record<string, OpenApiObject> {
  return { ...typeMeta(), metadata: referenceTo(dialect, `${META}.ObjectMeta`, "Standard object's metadata.") };
}

function reference(dialect: Dialect, name: string): string {
  return `${dialect === 'v2' ? '#/definitions/' : '#/components/schemas/'}${name}`;
}

function referenceTo(dialect: Dialect, name: string, description: string): OpenApiObject {
  const $ref = reference(dialect, name);
  // OpenAPI 3.0 does not allow other properties beside a $ref.
  return dialect === 'v2' ? { description, $ref } : { description, allOf: [{ $ref }] };
}
