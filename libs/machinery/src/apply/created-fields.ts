import { zeroStruct } from '../decode';
import { isObject, type JsonObject } from '../json-tree';
import { type DeepReadonly, type JsonValue, type KubernetesObject } from '../objects';
import { type Schema, type StructSchema } from '../schema';
import { compareObjects, withoutFields } from './compare';
import { type FieldSet, sharedSet, union } from './field-set';
import { strip } from './managers';
import { childSchema, isSharedList, isSharedObject, tryElementOf } from './typed';

/** Shapes that are kept for each type. */
const maximumShapes = 64;
/** Objects with longer shapes have many free keys, which hardly repeat. */
const maximumShapeLength = 4096;

interface KnownShapes {
  readonly ignored: FieldSet | undefined;
  readonly fields: Map<string, FieldSet>;
}

const known = new WeakMap<StructSchema, KnownShapes>();

/**
 * The fields in which a new object differs from Go's zero value: those that its creator may own. Most objects of a kind have the same
 * fields, so the sets are kept by the shape of the object and shared.
 * @param ignored fields that are not in the result
 */
export function createdFields(
  object: DeepReadonly<KubernetesObject>,
  schema: StructSchema,
  ignored: FieldSet | undefined,
): FieldSet {
  let shapes = known.get(schema);
  if (shapes === undefined || shapes.ignored !== ignored) known.set(schema, (shapes = { ignored, fields: new Map() }));
  const { fields } = shapes;
  const shape = shapeOf(object as JsonObject, schema);
  let set = fields.get(shape);
  if (set !== undefined) return set;
  const comparison = compareObjects(zeroStruct(schema), object as JsonObject, schema);
  const { added, modified } = ignored === undefined ? comparison : withoutFields(comparison, ignored);
  set = sharedSet(strip(union(added, modified)));
  if (shape.length > maximumShapeLength) return set;
  const [oldest] = fields.keys();
  if (fields.size >= maximumShapes && oldest !== undefined) fields.delete(oldest);
  fields.set(shape, set);
  return set;
}

/** Two objects with the same shape have the same `createdFields`: equal keys, list elements and zero values. A shape beyond `maximumShapeLength` is incomplete. */
function shapeOf(value: JsonValue, schema: Schema | undefined): string {
  if (schema !== undefined && isSharedObject(schema) && isObject(value)) {
    let shape = '{';
    for (const key in value) {
      if (shape.length > maximumShapeLength) break;
      const child = value[key];
      // The length separates the key from what follows.
      if (child !== undefined) shape += `${key.length} ${key}${shapeOf(child, childSchema(schema, key))}`;
    }
    return `${shape}}`;
  }
  if (isSharedList(schema) && Array.isArray(value)) {
    let shape = '[';
    for (const item of value) {
      if (shape.length > maximumShapeLength) break;
      const element = tryElementOf(item, schema) ?? '';
      shape += `${element.length} ${element}${shapeOf(item, schema.items)}`;
    }
    return `${shape}]`;
  }
  return isZero(value) ? JSON.stringify(value) : '.';
}

/** Whether Go's zero value of some type is encoded like this. */
function isZero(value: JsonValue): boolean {
  if (isObject(value)) return Object.values(value).every(isZero);
  return value === null || value === '' || value === 0 || value === false || value === '0';
}
