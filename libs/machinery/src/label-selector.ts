import { type DeepReadonly } from './objects';
import {
  formatRequirement,
  type LabelOperator,
  labelRequirement,
  type LabelRequirement,
  type Labels,
  requirementMatches,
  SelectorError,
} from './label-requirement';
import { parseRequirements } from './label-selector-parser';
import { getOrCreate } from './maps';

/** `metav1.LabelSelector`. */
export interface LabelSelector {
  matchLabels?: Record<string, string>;
  matchExpressions?: LabelSelectorRequirement[];
}

export interface LabelSelectorRequirement {
  key?: string;
  operator?: string;
  values?: string[];
}

/** Selects objects by their labels. Immutable. Matching takes time linear in the number of requirements. */
export interface LabelMatcher {
  /** All must match. An empty list selects everything. */
  readonly requirements: readonly LabelRequirement[];
  matches(labels: Labels | undefined): boolean;
  /** The equivalent `labelSelector` parameter. */
  toString(): string;
}

const noLabels: Labels = {};

function matcher(requirements: readonly LabelRequirement[]): LabelMatcher {
  return {
    requirements,
    matches(labels = noLabels) {
      // This is the scheduler's innermost loop: avoid closures.
      for (const requirement of requirements) if (!requirementMatches(requirement, labels)) return false;
      return true;
    },
    toString: () => requirements.map(formatRequirement).join(','),
  };
}

export const matchEverything: LabelMatcher = matcher([]);

/** The matcher of a nil `LabelSelector`. */
export const matchNothing: LabelMatcher = { requirements: [], matches: () => false, toString: () => '' };

/** Parses a `labelSelector` parameter. Throws `SelectorError`. */
export function parseLabelSelector(text: string): LabelMatcher {
  const requirements = parseRequirements(text);
  return requirements.length === 0
    ? matchEverything
    : (requirements.length > maximumPerKey ? indexedMatcher : matcher)(
        requirements.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)),
      );
}

const maximumPerKey = 100;

/** For selectors with thousands of requirements. Its time depends on the number of an object's labels. */
function indexedMatcher(requirements: readonly LabelRequirement[]): LabelMatcher {
  const byKey = new Map<string, LabelRequirement[]>();
  for (const requirement of requirements) {
    const ofKey = getOrCreate(byKey, requirement.key, () => []);
    if (ofKey.push(requirement) > maximumPerKey) {
      throw new SelectorError(`too many requirements for the label ${requirement.key}: limit is ${maximumPerKey}`);
    }
  }
  const needed = requirements.filter((requirement) => !requirementMatches(requirement, noLabels));
  return {
    ...matcher(requirements),
    matches: (labels = noLabels) =>
      needed.every(({ key }) => Object.hasOwn(labels, key)) &&
      Object.keys(labels).every((key) => byKey.get(key)?.every((one) => requirementMatches(one, labels)) ?? true),
  };
}

const operatorsOfKind: Readonly<Record<string, LabelOperator>> = {
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
};

/**
 * The matcher of an object's `LabelSelector`. An absent selector selects nothing, an empty one everything. Throws `SelectorError`
 * for a selector that validation rejects.
 */
export function labelSelectorMatcher(selector: DeepReadonly<LabelSelector> | undefined): LabelMatcher {
  if (selector === undefined) return matchNothing;
  const requirements = Object.entries(selector.matchLabels ?? {}).map(([key, value]) =>
    labelRequirement(key, '=', [value]),
  );
  for (const { key = '', operator = '', values = [] } of selector.matchExpressions ?? []) {
    const known = operatorsOfKind[operator];
    if (known === undefined) throw new SelectorError(`"${operator}" is not a valid label selector operator`);
    requirements.push(labelRequirement(key, known, values));
  }
  return requirements.length === 0 ? matchEverything : matcher(requirements);
}

/** The matcher of a plain map of labels, such as `spec.selector` of a Service. Does not validate them. */
export function labelsMatcher(labels: Labels): LabelMatcher {
  return matcher(Object.entries(labels).map(([key, value]) => ({ key, operator: '=', values: [value] })));
}

/** Returns undefined for an invalid selector. Without a selector the matcher matches nothing. */
export function tryLabelSelector(selector: DeepReadonly<LabelSelector> | undefined): LabelMatcher | undefined {
  try {
    return labelSelectorMatcher(selector);
  } catch (error) {
    if (error instanceof SelectorError) return undefined;
    throw error;
  }
}

/** A selector as upstream's messages show it: `%+v` of Go's `*metav1.LabelSelector`. */
export function goSelector(selector: DeepReadonly<LabelSelector> | undefined): string {
  if (selector === undefined) return 'nil';
  const labels = Object.entries(selector.matchLabels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  );
  const map = labels.map(([key, value]) => `${key}: ${value},`).join('');
  const list = `[]LabelSelectorRequirement{${expressions.join('')}}`;
  return `&LabelSelector{MatchLabels:map[string]string{${map}},MatchExpressions:${list},}`;
}
