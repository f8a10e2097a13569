import { type JsonValue } from './objects';

/** `x-kubernetes-list-type`: how field managers share a list in server-side apply. */
export type ListType = 'atomic' | 'set' | 'map';

/**
 * The type of an API value. Types refer to each other and may be recursive. Strict decoding, strategic merge patches, server-side
 * apply and OpenAPI all use this description.
 */
export type Schema =
  | ScalarSchema
  | { readonly type: 'int-or-string' }
  | { readonly type: 'quantity' }
  /** Any JSON value: `JSON`, `RawExtension`. Server-side apply treats it as one field. */
  | {
      readonly type: 'any';
      /** For unions such as `JSONSchemaPropsOrArray`: the type of the value, or of its elements, if they are objects. */
      readonly objects?: StructSchema;
    }
  | StructSchema
  | MapSchema
  | ListSchema;

export interface ScalarSchema {
  readonly type: 'string' | 'integer' | 'number' | 'boolean';
  /** OpenAPI format: `int32`, `int64`, `double`, `byte`, `date-time`, `micro-time` (a `date-time` with microseconds) … */
  readonly format?: string;
}

/** An object with known fields. */
export interface StructSchema {
  readonly type: 'struct';
  /** OpenAPI definition name, `io.k8s.api.core.v1.PodSpec`. */
  readonly name: string;
  readonly description: string;
  readonly fields: Readonly<Record<string, FieldSchema>>;
  /** `x-kubernetes-map-type: atomic`: server-side apply treats the object as one field. */
  readonly atomic?: boolean;
  /** The type of fields that are not in `fields`. Absent: such fields are unknown. */
  readonly others?: Schema;
  /**
   * Part of a custom resource. Decoding only removes unknown fields, and keeps nulls, empty values and values of a wrong type, which
   * validation reports.
   */
  readonly unstructured?: boolean;
}

export interface FieldSchema {
  readonly schema: Schema;
  readonly description: string;
  readonly required?: boolean;
  readonly default?: JsonValue;
  /**
   * Go holds this struct by value and not by pointer. An absent one is therefore written as `{}`.
   */
  readonly embedded?: boolean;
  /**
   * The optional field has no `omitempty`: Go writes `null`, `''` or `0` if it is not set. Required fields are always written.
   */
  readonly written?: boolean;
  /** The required field has `omitempty`: Go does not write it if it is empty. */
  readonly omitEmpty?: boolean;
  /** Go holds this scalar by value with `omitempty`: `''`, `0` and `false` mean the same as an absent field. */
  readonly omitZero?: boolean;
  /** `patchStrategy` for strategic merge patches. A field can have both `merge` and `retainKeys`. */
  readonly patchStrategy?: readonly ('merge' | 'replace' | 'retainKeys')[];
  readonly patchMergeKey?: string;
}

/** An object with free keys. */
export interface MapSchema {
  readonly type: 'map';
  readonly values: Schema;
  readonly atomic?: boolean;
  /** The value may also be a scalar or a list, which then counts as one field: the content of `freeForm`. */
  readonly deduced?: boolean;
}

const anything: { type: 'map'; values: Schema; deduced: true } = {
  type: 'map',
  values: { type: 'any' },
  deduced: true,
};
anything.values = anything;

/** Any JSON value. In contrast to `any`, field managers own the fields of objects one by one. */
export const freeForm: MapSchema = anything;

export interface ListSchema {
  readonly type: 'list';
  readonly items: Schema;
  /** Absent means `atomic`. */
  readonly listType?: ListType;
  /** For `map` lists: the fields whose values identify an element. */
  readonly mapKeys?: readonly string[];
}

export function struct(name: string, fields: Readonly<Record<string, Schema>>): StructSchema {
  const described = Object.entries(fields).map(([field, schema]) => [field, { schema, description: '' }] as const);
  return { type: 'struct', name, description: '', fields: Object.fromEntries(described) };
}
