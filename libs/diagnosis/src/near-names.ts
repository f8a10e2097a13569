import { type Labels, nearestName } from '#machinery';
import { type ClusterView, formatLabels, namespaceOf } from './cluster-view';
import { quote, type RuleResult } from './finding';
import { type Kind } from './snapshot';

const namesakesShown = 3;

/** The candidate of which `name` is probably a misspelling. Strict, because some rules report a name only if it has one. */
export function nearName(name: string, candidates: readonly string[]): string | undefined {
  const others = candidates.filter((candidate) => candidate !== name);
  return nearestName(name, others, name.length < 3 ? 0 : name.length < 8 ? 1 : 2);
}

/** For a name that is certainly wrong. It also accepts a candidate with or without a prefix or suffix, such as `-svc`. */
export function likelyName(name: string, candidates: readonly string[]): string | undefined {
  const extendsName = (long: string, short: string): boolean =>
    long.startsWith(`${short}-`) || long.endsWith(`-${short}`);
  return nearName(name, candidates) ?? candidates.find((other) => extendsName(other, name) || extendsName(name, other));
}

/** Hints for a missing object: a similar name, or the same name in another namespace. */
export function hintsFor(
  view: ClusterView,
  kind: Kind,
  namespace: string,
  name: string,
): Pick<RuleResult, 'suggestion' | 'evidence'> {
  const elsewhere = view.named(kind, name).slice(0, namesakesShown);
  return {
    suggestion: likelyName(name, view.names(kind, namespace)),
    evidence: quote('spec', ...elsewhere.map((object) => `${kind} ${namespaceOf(object)}/${name}`)),
  };
}

/** The selector with one misspelled key or value corrected, so that it matches one of the label sets. */
export function nearSelector(selector: Labels, labelSets: readonly Labels[], correct = nearName): string | undefined {
  for (const labels of labelSets) {
    const [wrong, ...more] = Object.entries(selector).filter(([key, value]) => labels[key] !== value);
    if (wrong === undefined || more.length > 0) continue;
    const [key, value] = wrong;
    const { [key]: _wrong, ...rest } = selector;
    const actual = labels[key];
    if (actual !== undefined && correct(value, [actual])) return formatLabels({ ...rest, [key]: actual });
    const otherKey = Object.keys(labels).find((other) => labels[other] === value && !(other in selector));
    if (actual === undefined && otherKey !== undefined) return formatLabels({ ...rest, [otherKey]: value });
  }
  return undefined;
}
