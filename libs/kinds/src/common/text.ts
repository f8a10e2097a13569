import { compareText, type DeepReadonly, type LabelSelector } from '#machinery';

/** Text of an empty cell. */
export const NONE = '<none>';
export const UNSET = '<unset>';

/** Formats labels sorted by key: `a=1,b=2`. */
export function labelsText(labels: DeepReadonly<Record<string, string>> | undefined): string {
  const entries = Object.entries(labels ?? {}).sort(([a], [b]) => compareText(a, b));
  return entries.length === 0 ? NONE : entries.map(([key, value]) => `${key}=${value}`).join(',');
}

/** Formats a selector in the syntax of `kubectl get -l`, sorted by key. */
export function selectorText(selector: DeepReadonly<LabelSelector> | undefined): string {
  if (selector === undefined) return NONE;
  const requirements = [
    ...Object.entries(selector.matchLabels ?? {}).map(([key, value]) => ({ key, text: `${key}=${value}` })),
    ...(selector.matchExpressions ?? []).map(({ key = '', operator = '', values = [] }) => ({
      key,
      text: requirementText(key, operator, values),
    })),
  ].sort((a, b) => compareText(a.key, b.key));
  return requirements.length === 0 ? NONE : requirements.map(({ text }) => text).join(',');
}

function requirementText(key: string, operator: string, values: readonly string[]): string {
  switch (operator) {
    case 'Exists':
      return key;
    case 'DoesNotExist':
      return `!${key}`;
    default:
      return `${key} ${operator.toLowerCase()} (${[...values].sort(compareText).join(',')})`;
  }
}

/** Joins the first items of a list and adds the number of the others. */
export function firstOf(items: readonly string[], maximum: number, separator = ','): string {
  const shown = items.slice(0, maximum).join(separator);
  return items.length > maximum ? `${shown} + ${items.length - maximum} more...` : shown;
}
