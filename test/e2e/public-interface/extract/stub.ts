/**
 * Creates a stand-in for any dependency, so that a class can declare its metrics or methods without a machine, a database or peers.
 * Each property and each call returns the stub again. It also acts as the number 1, and as a list of two stubs.
 */
export function createStub(overrides: Readonly<Record<PropertyKey, unknown>> = {}): unknown {
  const members: Readonly<Record<PropertyKey, unknown>> = {
    [Symbol.toPrimitive]: () => 1,
    [Symbol.iterator]: () => [stub, stub].values(),
    map: (convert: (item: unknown) => unknown) => [stub, stub].map(convert),
    flatMap: (convert: (item: unknown) => unknown) => [stub, stub].flatMap(convert),
    ...overrides,
  };
  const stub: unknown = new Proxy(() => stub, {
    get: (_, name) => (Object.hasOwn(members, name) ? members[name] : stub),
  });
  return stub;
}

export type Declarer<Result = unknown> = new (...dependencies: unknown[]) => Result;

/** Passes the stub for each parameter. `new` also works for a plain function that returns an object. */
export function constructWith<Result>(stub: unknown, declarer: Declarer<Result>): Result {
  return new declarer(...Array.from({ length: declarer.length }, () => stub));
}
