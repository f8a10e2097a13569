const fieldName = /^[!#$%&'*+\-.^_`|~\w]+$/;
/** The proxy frames messages itself. A second value could hide one request in another. */
const framing: ReadonlySet<string> = new Set(['content-length', 'transfer-encoding']);

/** Why a rule may not set this header field; undefined if it may. */
export function fieldError(name: string, value: string): string | undefined {
  if (!fieldName.test(name)) return `${JSON.stringify(name)} is not a header name`;
  if (framing.has(name.toLowerCase())) return `the header ${name} cannot be changed`;
  // oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
  return /[\0-\x08\n-\x1f\x7f]/.test(value) ? `the value of the header ${name} has a control character` : undefined;
}
