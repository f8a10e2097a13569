/**
 * Replaces `$(NAME)` by the value of the variable. `$$` is a literal `$`; references to unknown variables stay as they
 * are.
 * @param value returns undefined for an unknown variable
 */
export function expand(input: string, value: (name: string) => string | undefined): string {
  return input.replace(/\$(?:\$|\(([^)]*)\))/g, (match, name: string | undefined) =>
    name === undefined ? '$' : (value(name) ?? match),
  );
}
