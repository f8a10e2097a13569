import { ApiError } from '#machinery';

/** An error whose response carries `Warning` headers. */
export class WarnedError extends ApiError {
  constructor(
    error: ApiError,
    readonly warnings: readonly string[],
  ) {
    super(error.status);
  }
}

/** Returns a function that rethrows an error with the warnings collected by then. */
export function failWith(warnings: readonly string[]): (error: unknown) => never {
  return (error) => {
    throw withWarnings(error, warnings);
  };
}

/** Adds warnings to an `ApiError`. Other errors are returned unchanged. */
export function withWarnings(error: unknown, warnings: readonly string[]): unknown {
  if (!(error instanceof ApiError) || warnings.length === 0) return error;
  return new WarnedError(error, [...warnings, ...(error instanceof WarnedError ? error.warnings : [])]);
}
