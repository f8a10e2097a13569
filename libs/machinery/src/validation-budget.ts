import { type FieldError } from './field-error';

/** A small request can have millions of errors, or errors that each show a large value. Validation stops at these limits. */
const maximumErrors = 20_000;
const maximumCharacters = 16 << 20;
/** For compiling expressions and patterns, and for checking values against schemas. About a second. */
const maximumWork = 50_000_000;

/** What the innermost validation has created. Validation is synchronous, so requests do not share these. */
let current: { readonly errors: FieldError[]; characters: number } | undefined;
let work = 0;

class BudgetExceeded extends Error {}

/** The last error of a validation that was stopped. */
export const validationStopped: FieldError = {
  reason: 'FieldValueTooMany',
  field: '<nil>',
  message: `Too many: validation stopped, because the object has more than ${maximumErrors} errors or its expressions, patterns or schema take too long to check`,
};

/**
 * Runs a synchronous validation, and stops it when it has created too many errors or done too much work. The result
 * then has the errors up to that point, and `validationStopped`. In nested calls errors only count for the innermost,
 * so code that discards errors should have a call of its own. Work counts for the outermost.
 */
export function withValidationBudget(validate: () => readonly FieldError[]): readonly FieldError[] {
  const outer = current;
  const budget = (current = { errors: [] as FieldError[], characters: 0 });
  if (outer === undefined) work = 0;
  try {
    return validate();
  } catch (error) {
    if (!(error instanceof BudgetExceeded) || (outer !== undefined && work > maximumWork)) throw error;
    return [...budget.errors, validationStopped];
  } finally {
    current = outer;
  }
}

/** Counts work for the running validation, if there is one. @param units of about 20 ns */
export function chargeValidation(units: number): void {
  if (current !== undefined && (work += units) > maximumWork) throw new BudgetExceeded();
}

export function chargeError(error: FieldError): FieldError {
  if (current === undefined) return error;
  const length = error.field.length + error.message.length;
  chargeValidation(30 + length / 4);
  current.characters += length;
  if (current.errors.push(error) >= maximumErrors || current.characters > maximumCharacters) throw new BudgetExceeded();
  return error;
}

/** What a response shows at most. */
const shownErrors = 500;
const shownCharacters = 256 << 10;
const shownPerText = 32 << 10;

/** Shortens a list of errors for a response. If it leaves errors out, the last one says how many. */
export function shortenErrors(errors: readonly FieldError[]): readonly FieldError[] {
  const shown: FieldError[] = [];
  let characters = 0;
  for (const error of errors) {
    if (shown.length === shownErrors || characters > shownCharacters) {
      const count = errors.at(-1) === validationStopped ? 'further' : `${errors.length - shown.length} more`;
      return [...shown, { ...validationStopped, message: `Too many: ${count} errors are not shown` }];
    }
    const short = { ...error, field: shorten(error.field), message: shorten(error.message) };
    characters += short.field.length + short.message.length;
    shown.push(short);
  }
  return shown;
}

/** Keeps the end, which has the reason. */
function shorten(text: string): string {
  const half = shownPerText / 2;
  return text.length <= shownPerText ? text : `${text.slice(0, half)}…${text.slice(-half)}`;
}
