/** JavaScript callers have no compiler that would report a misspelt option. */
export function checkOptions(owner: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${owner} takes an object with ${known.join(', ')}, not ${String(options)}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${owner} has no option ${unknown}, only ${known.join(', ')}`);
}

/** Throws a `TypeError` unless the value is an integer in the range. */
export function checkInteger(name: string, value: unknown, min: number, max = Infinity): void {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return;
  throw new TypeError(
    `${name} must be an integer ${max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`}`,
  );
}
