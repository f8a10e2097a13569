import { apiVersionOf, type KubernetesClient } from '../../kubernetes';
import { type Path } from './manifests';

/** The parts of OpenAPI v3 that describe objects of Kubernetes. */
export interface Schema {
  $ref?: string;
  allOf?: Schema[];
  oneOf?: Schema[];
  anyOf?: Schema[];
  type?: string;
  format?: string;
  description?: string;
  default?: unknown;
  enum?: unknown[];
  properties?: Record<string, Schema>;
  required?: string[];
  items?: Schema;
  additionalProperties?: Schema | boolean;
  'x-kubernetes-preserve-unknown-fields'?: boolean;
  'x-kubernetes-int-or-string'?: boolean;
  'x-kubernetes-group-version-kind'?: { group: string; version: string; kind: string }[];
}

/** The schemas of one API group and version, which refer to each other. */
export class SchemaSet {
  constructor(private readonly schemas: Readonly<Record<string, Schema>>) {}

  ofKind(apiVersion: string, kind: string): Schema | undefined {
    return Object.values(this.schemas).find((schema) =>
      schema['x-kubernetes-group-version-kind']?.some((gvk) => gvk.kind === kind && apiVersionOf(gvk) === apiVersion),
    );
  }

  /** Follows references. The description beside a reference is more precise than the description of its target. */
  resolve(schema: Schema): Schema {
    const target = schema.$ref ?? (schema.allOf?.length === 1 ? schema.allOf[0]?.$ref : undefined);
    if (target === undefined) return schema;
    const found = this.schemas[decodeURIComponent(target.slice(target.lastIndexOf('/') + 1))];
    if (found === undefined) return {};
    const { $ref: _, allOf: __, ...beside } = schema;
    return { ...this.resolve(found), ...beside };
  }

  /** The schema of a field; undefined if it is unknown or anything is allowed. */
  at(root: Schema, path: Path): Schema | undefined {
    let schema: Schema | undefined = this.resolve(root);
    for (const step of path) {
      const next: Schema | boolean | undefined =
        typeof step === 'number' ? schema.items : (schema.properties?.[step] ?? schema.additionalProperties);
      if (typeof next !== 'object') return undefined;
      schema = this.resolve(next);
    }
    return schema;
  }
}

/** Loads schemas from the API server, each once. */
export class SchemaSource {
  private readonly sets = new Map<string, Promise<SchemaSet | undefined>>();

  constructor(private readonly client: Pick<KubernetesClient, 'request'>) {}

  /** undefined if the server does not know the version or has no schema for it. */
  load(apiVersion: string): Promise<SchemaSet | undefined> {
    let set = this.sets.get(apiVersion);
    if (set === undefined) {
      const path = apiVersion.includes('/') ? `apis/${apiVersion}` : `api/${apiVersion}`;
      const isValid = /^[\w.-]+(\/[\w.-]+)?$/.test(apiVersion);
      set = isValid ? this.request(`/openapi/v3/${path}`) : Promise.resolve(undefined);
      this.sets.set(apiVersion, set);
    }
    return set;
  }

  private async request(path: string): Promise<SchemaSet | undefined> {
    try {
      const { components } = await this.client.request<{ components?: { schemas?: Record<string, Schema> } }>(
        'GET',
        path,
      );
      return components?.schemas && new SchemaSet(components.schemas);
    } catch {
      // The editor works without schemas, and the server checks what is sent.
      return undefined;
    }
  }
}

export function isIntOrString(schema: Schema): boolean {
  return schema['x-kubernetes-int-or-string'] === true || schema.format === 'int-or-string';
}

/** `array of strings`, in the words of the API reference. */
export function typeName(set: SchemaSet, schema: Schema): string {
  if (isIntOrString(schema)) return 'integer or string';
  const alternatives = schema.oneOf ?? schema.anyOf;
  if (schema.type === undefined && alternatives) return alternatives.map(({ type }) => type ?? 'object').join(' or ');
  if (schema.type === 'array' && schema.items) return `array of ${typeName(set, set.resolve(schema.items))}`;
  if (schema.type === 'object' && typeof schema.additionalProperties === 'object') {
    return `map of ${typeName(set, set.resolve(schema.additionalProperties))}`;
  }
  return schema.type ?? 'any';
}

/** The values that a field may have. Built-in kinds only name them in their description: "One of Always, Never." */
export function valuesOf(schema: Schema): string[] {
  if (schema.enum) return schema.enum.map(String);
  if (schema.type === 'boolean') return ['true', 'false'];
  const list = /(?:One of|can be|options are|either) ((?:"?[A-Z]\w+"?(?:, or |, | or | and )?){2,})/i.exec(
    schema.description ?? '',
  )?.[1];
  return list?.match(/[A-Z]\w+/g) ?? [];
}
