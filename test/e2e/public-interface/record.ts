const SEPARATOR = ' ; ';

/**
 * The public interface of a version: items, such as `flag nestor up --port`, and the traits of each, such as `takes a value`.
 * README.md says what the prefixes `default` and `requires` of a trait mean.
 */
export class InterfaceRecord {
  readonly items = new Map<string, Set<string>>();

  static parse(text: string): InterfaceRecord {
    const record = new InterfaceRecord();
    for (const line of text.trim().split(/\r?\n/)) {
      const [item = '', ...traits] = line.split(SEPARATOR);
      record.add(item, ...traits);
    }
    return record;
  }

  /** Adds an item, or more traits to it. Skips `false`, so that callers can write `condition && trait`. */
  add(item: string, ...traits: readonly (string | false)[]): void {
    const known = this.items.get(item) ?? [];
    this.items.set(item, new Set([...known, ...traits.filter((trait) => trait !== false)]));
  }

  /** One line for each item, sorted. */
  format(): string {
    const lines = [...this.items].map(([item, traits]) => `${[item, ...[...traits].sort()].join(SEPARATOR)}\n`);
    return lines.sort().join('');
  }
}
