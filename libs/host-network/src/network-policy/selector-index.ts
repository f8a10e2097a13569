import { appendTo, type LabelMatcher, type Labels } from '#machinery';

/** Finds the values whose selectors match an object's labels, without trying most of the other selectors. */
export class SelectorIndex<T> {
  /** By a label that the selector requires: `key=value`. */
  private readonly byLabel = new Map<string, { readonly matcher: LabelMatcher; readonly value: T }[]>();
  private readonly others: { readonly matcher: LabelMatcher; readonly value: T }[] = [];

  add(matcher: LabelMatcher, value: T): void {
    const required = matcher.requirements.find(({ operator, values }) => operator === '=' && values.length === 1);
    if (required === undefined) this.others.push({ matcher, value });
    else appendTo(this.byLabel, `${required.key}=${required.values[0]}`, { matcher, value });
  }

  /** In no particular order. */
  find(labels: Labels = {}): T[] {
    const candidates = [
      this.others,
      ...Object.entries(labels).map(([key, value]) => this.byLabel.get(`${key}=${value}`) ?? []),
    ];
    return candidates.flatMap((each) =>
      each.filter(({ matcher }) => matcher.matches(labels)).map(({ value }) => value),
    );
  }
}
