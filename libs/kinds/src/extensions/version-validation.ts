import {
  type CustomResourceColumnDefinition,
  type CustomResourceDefinitionVersion,
  type CustomResourceSubresourceScale,
  type SelectableField,
} from '#api';
import { type DeepReadonly, field, type FieldError, type FieldPath } from '#machinery';
import { each, isUnset, type List, required } from '../validation/checks';
import { resolveFieldPath } from './field-paths';
import { type Schema } from './schema';

const columnTypes = ['boolean', 'date', 'integer', 'number', 'string'];
const columnFormats = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password'];
const MAX_WARNING = 256;
const MAX_SELECTABLE_FIELDS = 8;

export function validateDeprecation(
  { deprecated = false, deprecationWarning: warning }: DeepReadonly<CustomResourceDefinitionVersion>,
  path: FieldPath,
): FieldError[] {
  if (warning === undefined) return [];
  if (!deprecated) return [field.invalid(path, warning, 'can only be set for deprecated versions')];
  const texts: string[] = [];
  if (warning === '') texts.push('must not be an empty string');
  if (Buffer.byteLength(warning) > MAX_WARNING) texts.push(`must be <= ${MAX_WARNING} characters long`);
  const index = warning.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (index !== -1) {
    texts.push(
      `must only contain printable UTF-8 characters; non-printable character found at index ${Buffer.byteLength(warning.slice(0, index))}`,
    );
  }
  return texts.map((text) => field.invalid(path, warning, text));
}

export function validateColumns(
  columns: List<DeepReadonly<CustomResourceColumnDefinition>>,
  path: FieldPath,
): FieldError[] {
  return each(columns, path, ({ name, type, format = '', jsonPath }, place) => {
    const errors = [...required(name, place.child('name'))];
    const typeText = `must be one of ${columnTypes.join(',')}`;
    if (type === '') errors.push(field.required(place.child('type'), typeText));
    else if (!columnTypes.includes(type)) errors.push(field.invalid(place.child('type'), type, typeText));
    if (format !== '' && !columnFormats.includes(format)) {
      errors.push(field.invalid(place.child('format'), format, `must be one of ${columnFormats.join(',')}`));
    }
    // The name of the field in upstream's internal type.
    return [...errors, ...validatePath(jsonPath, place.child('JSONPath'))];
  });
}

function validatePath(value: string, path: FieldPath): FieldError[] {
  if (value === '') return [field.required(path)];
  return value.startsWith('.') ? [] : [field.invalid(path, value, 'must be a simple json path starting with .')];
}

export function validateScale(
  scale: DeepReadonly<CustomResourceSubresourceScale> | undefined,
  path: FieldPath,
): FieldError[] {
  if (scale === undefined) return [];
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = '' } = scale;
  const check = (name: string, value: string, roots: readonly string[], shown: string): FieldError[] => {
    if (!value.startsWith('.')) return validatePath(value, path.child(name));
    if (roots.some((root) => value.startsWith(`.${root}.`))) return [];
    return [field.invalid(path.child(name), value, `should be a json path under ${shown}`)];
  };
  return [
    ...check('specReplicasPath', specReplicasPath, ['spec'], '.spec'),
    ...check('statusReplicasPath', statusReplicasPath, ['status'], '.status'),
    ...(labelSelectorPath === ''
      ? []
      : check('labelSelectorPath', labelSelectorPath, ['spec', 'status'], 'either .spec or .status')),
  ];
}

export function validateSelectableFields(
  fields: List<DeepReadonly<SelectableField>>,
  schema: Schema | undefined,
  path: FieldPath,
): FieldError[] {
  const seen = new Set<string>();
  const errors = each(fields, path, ({ jsonPath }, place) => {
    const at = place.child('jsonPath');
    if (isUnset(jsonPath)) return [field.required(at)];
    const target = resolveFieldPath(jsonPath, schema ?? {}, false);
    if ('problem' in target) return [field.invalid(at, jsonPath, `is an invalid path: ${target.problem}`)];
    const problems: FieldError[] = [];
    if (/^metadata(?:$|[.[])/.test(target.path)) {
      problems.push(field.invalid(at, jsonPath, 'must not point to fields in metadata'));
    }
    if (!['string', 'boolean', 'integer'].includes(target.schema.type ?? '')) {
      const text =
        'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.';
      problems.push(field.invalid(at, jsonPath, text));
    }
    if (seen.has(target.path)) problems.push(field.duplicate(at, jsonPath));
    seen.add(target.path);
    return problems;
  });
  return seen.size > MAX_SELECTABLE_FIELDS
    ? [...errors, field.tooMany(path, seen.size, MAX_SELECTABLE_FIELDS)]
    : errors;
}
