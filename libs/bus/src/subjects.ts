/** Compiles a pattern of tokens, `*` (one token) and a trailing `>` (one or more), as in NATS. */
export function subjectMatcher(pattern: string): (subject: string) => boolean {
  const prefix = literalPrefixOf(pattern);
  // Fast path for the most frequent kind, `nestor.api.>`.
  if (pattern === `${prefix}>`) return (subject) => subject.length > prefix.length && subject.startsWith(prefix);
  const wanted = pattern.split('.');
  return (subject) => subject.startsWith(prefix) && tokensMatch(wanted, subject.split('.'));
}

function tokensMatch(wanted: readonly string[], tokens: readonly string[]): boolean {
  for (const [index, token] of wanted.entries()) {
    if (token === '>') return tokens.length > index;
    if (index >= tokens.length || (token !== '*' && token !== tokens[index])) return false;
  }
  return wanted.length === tokens.length;
}

/** The text before the first wildcard. */
function literalPrefixOf(pattern: string): string {
  const end = pattern.search(/(?<=^|\.)[*>](?:\.|$)/);
  return end < 0 ? pattern : pattern.slice(0, end);
}

export function hasWildcard(pattern: string): boolean {
  return pattern.includes('*') || pattern.includes('>');
}

interface Entry<T> {
  readonly matches: (subject: string) => boolean;
  readonly values: Set<T>;
}

/** Subscriptions by pattern. Exact subjects are found in a map, patterns with wildcards one by one. */
export class SubjectTable<T> {
  private readonly exact = new Map<string, Entry<T>>();
  private readonly wildcards = new Map<string, Entry<T>>();

  /** Returns a function that removes the value. */
  add(pattern: string, value: T): () => void {
    const table = hasWildcard(pattern) ? this.wildcards : this.exact;
    const entry = table.get(pattern) ?? { matches: subjectMatcher(pattern), values: new Set<T>() };
    entry.values.add(value);
    table.set(pattern, entry);
    return () => {
      entry.values.delete(value);
      if (entry.values.size === 0 && table.get(pattern) === entry) table.delete(pattern);
    };
  }

  find(subject: string): T[] {
    const found = [...(this.exact.get(subject)?.values ?? [])];
    for (const { matches, values } of this.wildcards.values()) {
      if (matches(subject)) found.push(...values);
    }
    return found;
  }

  all(): T[] {
    return [...this.exact.values(), ...this.wildcards.values()].flatMap(({ values }) => [...values]);
  }
}
