/** `field.ErrorType` and the text it prints. */
export const errorTexts = {
  FieldValueNotFound: 'Not found',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
  FieldValueInvalid: 'Invalid value',
  FieldValueNotSupported: 'Unsupported value',
  FieldValueForbidden: 'Forbidden',
  FieldValueTooLong: 'Too long',
  FieldValueTooMany: 'Too many',
  InternalError: 'Internal error',
  FieldValueTypeInvalid: 'Invalid value',
} as const;

export type FieldErrorReason = keyof typeof errorTexts;

/** One validation error of an object. It becomes one cause of a 422. */
export interface FieldError {
  readonly reason: FieldErrorReason;
  readonly field: string;
  /** The message of the cause, without the field: `Invalid value: "x": must be …`. */
  readonly message: string;
  /** Where the shown value is in the object. Default: at `field`. */
  readonly valueAt?: string;
}
