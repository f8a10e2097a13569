import { type JSONSchemaProps, openObject, type Resource } from '#api';
import { errorMessage, isObject, type KubernetesObject } from '#machinery';
import { replicatedVolumes } from './objects';

const text: JSONSchemaProps = { type: 'string' };
const integer: JSONSchemaProps = { type: 'integer' };
const flag: JSONSchemaProps = { type: 'boolean' };
const listOf = (items: JSONSchemaProps): JSONSchemaProps => ({ type: 'array', items });
const mapOf = (values: JSONSchemaProps): JSONSchemaProps => ({ type: 'object', additionalProperties: values });
const withDefault = (schema: JSONSchemaProps, value: unknown): JSONSchemaProps => ({ ...schema, default: value });
const names = listOf(text);
const snapshot: JSONSchemaProps = { type: 'string', pattern: String.raw`^g\d+-\d{8}T\d{6}\.\d{3}Z$` };

const generation = { generation: integer, generationId: text, primary: text };
const handover = openObject({ generation: integer, from: text, snapshot: text }, 'generation', 'from', 'snapshot');
const policy = openObject({
  standbys: withDefault(integer, 1),
  hourlySnapshots: withDefault(integer, 24),
  dailySnapshots: withDefault(integer, 7),
  failoverMaxAgeSeconds: integer,
});
const spec = {
  ...generation,
  claim: text,
  bytes: integer,
  policy,
  standbys: withDefault(names, []),
  retired: withDefault(names, []),
  fenced: withDefault(names, []),
  group: names,
  move: openObject({ id: text, to: text, isForced: flag, snapshots: mapOf(text) }, 'id', 'to'),
  lastSwitch: openObject({ to: text, handovers: mapOf(handover) }, 'to', 'handovers'),
  handovers: withDefault(listOf(handover), []),
  source: openObject({ volume: text, snapshot: text, localVolume: text }),
  losses: listOf(openObject({ node: text, after: text }, 'node')),
  requests: names,
  discarded: names,
  unreadable: names,
  deletedAt: text,
  isDeleted: flag,
};
const copy = {
  ...generation,
  handovers: listOf(handover),
  limitBytes: integer,
  usedBytes: integer,
  snapshot,
  asOf: text,
  history: listOf(snapshot),
  kept: listOf(snapshot),
  named: mapOf(snapshot),
  error: text,
};
const copies = mapOf(openObject(copy, 'generation', 'primary'));
const volumeSchema = openObject(
  {
    spec: openObject(spec, 'claim', 'bytes', 'policy', 'generation', 'primary', 'group'),
    status: withDefault(openObject({ copies: withDefault(copies, {}) }), { copies: {} }),
  },
  'spec',
);
const poolStatus = openObject({
  allocatableBytes: withDefault(integer, 0),
  unknownVolumes: withDefault(names, []),
  unknownCopies: listOf(openObject({ ...generation, volume: text, snapshot }, 'volume')),
  error: text,
});
const poolSchema = openObject({ status: withDefault(poolStatus, { allocatableBytes: 0, unknownVolumes: [] }) });

/** @param resource `replicatedVolumes` or `volumePools` */
export function schemaOf({ kind }: Pick<Resource<unknown>, 'kind'>): JSONSchemaProps {
  return kind === replicatedVolumes.kind ? volumeSchema : poolSchema;
}

/** Informers return the same objects again and again. */
const results = new WeakMap<object, { readonly valid?: unknown; readonly malformation?: string }>();

function check(resource: Resource<unknown>, object: object): { valid?: unknown; malformation?: string } {
  if (!results.has(object)) {
    try {
      results.set(object, { valid: conform(schemaOf(resource), object, '') });
    } catch (error) {
      results.set(object, { malformation: errorMessage(error) });
    }
  }
  return results.get(object)!;
}

/**
 * Fills in the defaults of volumes or pools, and leaves out those that violate the schema, so that they affect only themselves. The API may
 * have such objects, because a server of version 0.2.0 applies its CRDs without a schema whenever it starts.
 */
export function wellFormed<T extends KubernetesObject>(resource: Resource<T>, objects: readonly object[]): T[] {
  return objects.flatMap((object) => (check(resource, object).valid as T | undefined) ?? []);
}

/** Why `wellFormed` leaves the object out. */
export function findMalformation(resource: Resource<unknown>, object: object): string | undefined {
  return check(resource, object).malformation;
}

/**
 * Returns a copy with the defaults. It understands only the part of OpenAPI that the schemas above use.
 * @throws for the first field that is wrong
 */
function conform(schema: JSONSchemaProps, value: unknown, path: string): unknown {
  const { type, properties = {}, additionalProperties, required = [], items, pattern = '' } = schema;
  if (type === 'array' && Array.isArray(value))
    return value.map((item, index) => conform(items as JSONSchemaProps, item, `${path}[${index}]`));
  if (type === 'object' && isObject(value)) {
    const result: Record<string, unknown> = { ...value };
    for (const key of Object.keys(additionalProperties ? value : properties)) {
      const inner = (additionalProperties ?? properties[key]) as JSONSchemaProps;
      const given = value[key] ?? inner.default;
      if (given === undefined && required.includes(key)) throw new Error(`${path}.${key} is missing`);
      if (given === undefined) delete result[key];
      else result[key] = conform(inner, given, `${path}.${key}`);
    }
    return result;
  }
  if (type === 'integer' && Number.isInteger(value)) return value;
  if (type === 'boolean' && typeof value === 'boolean') return value;
  if (type === 'string' && typeof value === 'string' && new RegExp(pattern).test(value)) return value;
  throw new Error(`${path} is no valid ${type}: ${JSON.stringify(value).slice(0, 60)}`);
}
