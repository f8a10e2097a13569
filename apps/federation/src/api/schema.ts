import { type JSONSchemaProps } from '#api';

/** Builds the schemas of the CRDs. */
export const text: JSONSchemaProps = { type: 'string' };
export const integer: JSONSchemaProps = { type: 'integer', format: 'int64' };
export const flag: JSONSchemaProps = { type: 'boolean' };
export const anything: JSONSchemaProps = { 'x-kubernetes-preserve-unknown-fields': true };
export const texts = list(text);
export const textMap: JSONSchemaProps = { type: 'object', additionalProperties: text };

export function list(items: JSONSchemaProps, more: JSONSchemaProps = {}): JSONSchemaProps {
  return { type: 'array', items, ...more };
}

export function choice(...values: readonly string[]): JSONSchemaProps {
  return { type: 'string', enum: values as string[] };
}

/** @param fields a name with an exclamation mark at its end is required */
export function struct(fields: Readonly<Record<string, JSONSchemaProps>>, more: JSONSchemaProps = {}): JSONSchemaProps {
  const required = Object.keys(fields).filter((name) => name.endsWith('!'));
  return {
    type: 'object',
    properties: Object.fromEntries(Object.entries(fields).map(([name, field]) => [name.replace('!', ''), field])),
    ...(required.length === 0 ? {} : { required: required.map((name) => name.slice(0, -1)) }),
    ...more,
  };
}

/**
 * A field of Karmada that has no effect here. An object with it is rejected with the field's path, instead of being accepted and placed
 * differently than its author expects.
 */
export function refused(type: 'object' | 'string' | 'array' = 'object'): JSONSchemaProps {
  const message = 'this field of Karmada is not supported by Nestor';
  return {
    type,
    ...(type === 'object' ? { 'x-kubernetes-preserve-unknown-fields': true } : {}),
    ...(type === 'array' ? { items: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } } : {}),
    'x-kubernetes-validations': [{ rule: 'false', message }],
  };
}

/** A field of which only some values have an effect. @param rule CEL, true for these values */
export function only(field: JSONSchemaProps, rule: string, message: string): JSONSchemaProps {
  return { ...field, 'x-kubernetes-validations': [{ rule, message }] };
}
