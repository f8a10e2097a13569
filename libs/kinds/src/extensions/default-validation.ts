import { decodeValue, DecodeError, field, type FieldError, type FieldPath, isObject, type JsonValue } from '#machinery';
import { required } from '../validation/checks';
import { membersOf, type Schema } from './schema';
import { SchemaValidator } from './schema-validator';
import { typedSchema } from './typed-schema';
import { ValidationRules } from './validation-rules';

/** Requires that the defaults in a structural schema are valid values of their fields. */
export function validateDefaults(schema: Schema, path: FieldPath, isInMetadata = false, isRoot = true): FieldError[] {
  const isResource = isRoot || schema['x-kubernetes-embedded-resource'] === true;
  return [
    ...(schema.default === undefined ? [] : validateDefault(schema, path.child('default'), isInMetadata, isResource)),
    ...membersOf(schema, path)
      // Upstream does not look into the values of maps.
      .filter(([member]) => member !== schema.additionalProperties)
      .flatMap(([member, at]) =>
        validateDefaults(member, at, isResource ? member === schema.properties?.metadata : isInMetadata, false),
      ),
  ];
}

function validateDefault(schema: Schema, path: FieldPath, isInMetadata: boolean, isResource: boolean): FieldError[] {
  const value = schema.default as JsonValue;
  const root = path.toString();
  const missing =
    isResource && isObject(value)
      ? ['apiVersion', 'kind'].flatMap((name) => required(value[name], path.child(name)))
      : [];
  const errors = missing.length > 0 ? missing : new SchemaValidator(schema, root).validate(value);
  return [
    // Metadata has its fields whether or not the schema lists them.
    ...(isInMetadata ? [] : validatePruned(value, schema, path)),
    ...(errors.length > 0 ? errors : new ValidationRules(schema).validate(value, value, [], root, false)),
  ];
}

function validatePruned(value: JsonValue, schema: Schema, path: FieldPath): FieldError[] {
  try {
    const { strictErrors } = decodeValue({ value }, typedSchema({ properties: { value: schema } }, ''));
    return strictErrors.length === 0 ? [] : [field.invalid(path, value, 'must not have unknown fields')];
  } catch (error) {
    if (error instanceof DecodeError) return [field.invalid(path, value, error.message)];
    throw error;
  }
}
