import { chargeError } from './validation-budget';
import { type FieldPath } from './field-path';
import { goNumber, goQuote } from './go-text';
import { encodeJson } from './json-text';
import { errorTexts, type FieldErrorReason, type FieldError } from './field-error';

type Path = FieldPath | string;

function fieldError(reason: FieldErrorReason, path: Path, value: string | undefined, detail: string): FieldError {
  const parts = [errorTexts[reason], ...(value === undefined ? [] : [value]), ...(detail === '' ? [] : [detail])];
  return chargeError({ reason, field: String(path), message: parts.join(': ') });
}

/** In place of a value that an error does not show. */
const omitted = Symbol('omitted value');

/** Formats a value as upstream does: strings in quotes, numbers and booleans as they are, the rest as JSON. */
function printValue(value: unknown): string | undefined {
  if (value === omitted) return undefined;
  switch (typeof value) {
    case 'string':
      return goQuote(value);
    case 'number':
      return goNumber(value);
    case 'boolean':
    case 'bigint':
      return String(value);
    default:
      return value === undefined || value === null ? 'null' : encodeJson(value).replace(/[<>&\u2028\u2029]/g, escaped);
  }
}

/** Go's JSON encoder escapes characters that are special in HTML and JavaScript. */
function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/**
 * Constructors of field errors with the names and messages of upstream's `validation/field`. `detail` follows the value; '' means
 * none.
 */
export const field = {
  omitted,

  /** The value refers to something that does not exist. */
  notFound: (path: Path, value: unknown): FieldError => fieldError('FieldValueNotFound', path, printValue(value), ''),

  required: (path: Path, detail = ''): FieldError => fieldError('FieldValueRequired', path, undefined, detail),

  duplicate: (path: Path, value: unknown): FieldError => fieldError('FieldValueDuplicate', path, printValue(value), ''),

  invalid: (path: Path, value: unknown, detail: string): FieldError =>
    fieldError('FieldValueInvalid', path, printValue(value), detail),

  /** `supported` is printed in the given order. Upstream's callers sort it. */
  notSupported: (path: Path, value: unknown, supported: readonly string[]): FieldError =>
    fieldError(
      'FieldValueNotSupported',
      path,
      printValue(value),
      supported.length === 0 ? '' : `supported values: ${supported.map(goQuote).join(', ')}`,
    ),

  forbidden: (path: Path, detail: string): FieldError => fieldError('FieldValueForbidden', path, undefined, detail),

  /** Does not print the value, which may be very long. `maximum` is in bytes; a negative one is not printed. */
  tooLong: (path: Path, maximum: number): FieldError =>
    fieldError(
      'FieldValueTooLong',
      path,
      undefined,
      maximum < 0 ? 'value is too long' : `may not be more than ${maximum} ${maximum === 1 ? 'byte' : 'bytes'}`,
    ),

  tooMany: (path: Path, actual: number, maximum: number): FieldError =>
    fieldError(
      'FieldValueTooMany',
      path,
      actual < 0 ? undefined : String(actual),
      maximum < 0 ? 'has too many items' : `must have at most ${maximum} ${maximum === 1 ? 'item' : 'items'}`,
    ),

  typeInvalid: (path: Path, value: unknown, detail: string): FieldError =>
    fieldError('FieldValueTypeInvalid', path, printValue(value), detail),

  internal: (path: Path, error: Error): FieldError => fieldError('InternalError', path, undefined, error.message),
} as const;

/** `spec.replicas: Invalid value: -1: must be …`. */
export function formatFieldError(error: FieldError): string {
  return `${error.field}: ${error.message}`;
}

/** Go's `Aggregate`: a single message as it is, several as `[a, b]` without repetitions. */
export function aggregate(messages: readonly string[]): string {
  const distinct = [...new Set(messages)];
  return distinct.length === 1 ? (distinct[0] ?? '') : `[${distinct.join(', ')}]`;
}
