import { badRequest, goQuote, type LabelMatcher, type LabelRequirement } from '#machinery';

/** A label matcher of PromQL: `pod="web-1"`. */
export type Matcher = string;

const labelName = /^[a-zA-Z_]\w*$/;

export function equals(label: string, value: string): Matcher {
  return `${label}=${quote(value)}`;
}

export function isOneOf(label: string, values: readonly string[]): Matcher {
  return `${label}=~${quote(alternatives(values))}`;
}

/**
 * The matchers of a selector, which select the same series.
 * @throws BadRequest for labels that Prometheus cannot have, and for numeric comparisons
 */
export function matchersOf({ requirements }: LabelMatcher): Matcher[] {
  return requirements.map(matcherOf);
}

function matcherOf({ key, operator, values }: LabelRequirement): Matcher {
  if (!labelName.test(key)) {
    throw badRequest(`${goQuote(key)} is not a label of Prometheus, which has only letters, digits and underscores`);
  }
  switch (operator) {
    case 'exists':
      return `${key}!=""`;
    case '!':
      return `${key}=""`;
    case '!=':
    case 'notin':
      return `${key}!~${quote(alternatives(values))}`;
    case 'gt':
    case 'lt':
      throw badRequest(`Prometheus cannot compare the label ${goQuote(key)} with a number`);
    default:
      return isOneOf(key, values);
  }
}

/** A regular expression for these values only. Prometheus anchors it at both ends. */
function alternatives(values: readonly string[]): string {
  return values.map((value) => value.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|');
}

/** All escapes of JSON are valid in PromQL. */
function quote(text: string): string {
  return JSON.stringify(text);
}
