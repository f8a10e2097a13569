/**
 * Creates a command that loads its code when it runs. Loading all components takes a second, and `nestor status` needs none of
 * them.
 * @param load imports the module and returns the function to call
 */
export function lazyCommand<Arguments extends unknown[]>(
  load: () => Promise<(...given: Arguments) => unknown>,
): (...given: Arguments) => Promise<void> {
  return async (...given) => {
    const run = await load();
    await run(...given);
  };
}
