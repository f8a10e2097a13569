import { createHash } from 'node:crypto';
import { RE2JS } from 're2js';
import { getOrCreate } from '#machinery';
import { type Series } from './prometheus-text';

/** A rule of Prometheus' `metric_relabel_configs`, in the Prometheus operator's spelling. */
export interface Relabeling {
  readonly action?: string;
  readonly sourceLabels?: readonly string[];
  readonly separator?: string;
  readonly regex?: string;
  readonly modulus?: number;
  readonly targetLabel?: string;
  readonly replacement?: string;
}

type Labels = Readonly<Record<string, string>>;
const nameLabel = '__name__';
/** Compiled once for each rule, since a page can have thousands of series. */
const patterns = new WeakMap<Relabeling, RE2JS>();

/**
 * Applies rules to a series. @returns undefined if a rule drops it. @throws if an expression or an action is invalid
 * @public loaded by `require`, which knip does not follow
 */
export function relabel(series: Series, rules: readonly Relabeling[]): Series | undefined {
  let labels: Labels | undefined = { ...series.labels, [nameLabel]: series.name };
  for (const rule of rules) {
    labels = applyRule(labels, rule);
    if (labels === undefined) return undefined;
  }
  const { [nameLabel]: name = '', ...others } = labels;
  return { name, labels: others, value: series.value };
}

function applyRule(labels: Labels, rule: Relabeling): Labels | undefined {
  const { sourceLabels = [], separator = ';', regex = '(.*)', targetLabel = '', replacement = '$1' } = rule;
  const value = sourceLabels.map((label) => labels[label] ?? '').join(separator);
  const pattern = patternOf(rule, regex);
  const matches = (text: string): boolean => pattern.matcher(text).find();
  const without = (isDropped: (label: string) => boolean): Labels =>
    Object.fromEntries(Object.entries(labels).filter(([label]) => label === nameLabel || !isDropped(label)));
  switch ((rule.action ?? 'replace').toLowerCase()) {
    case 'replace': {
      const matcher = pattern.matcher(value);
      if (!matcher.find()) return labels;
      const expand = (text: string): string => expandGroups(text, (group) => matcher.group(group));
      return set(labels, expand(targetLabel), expand(replacement));
    }
    case 'keep':
      return matches(value) ? labels : undefined;
    case 'drop':
      return matches(value) ? undefined : labels;
    case 'keepequal':
      return labels[targetLabel] === value ? labels : undefined;
    case 'dropequal':
      return labels[targetLabel] === value ? undefined : labels;
    case 'lowercase':
      return set(labels, targetLabel, value.toLowerCase());
    case 'uppercase':
      return set(labels, targetLabel, value.toUpperCase());
    case 'hashmod': {
      const hash = createHash('md5').update(value).digest().readBigUInt64BE(8);
      return set(labels, targetLabel, String(hash % BigInt(rule.modulus ?? 1)));
    }
    case 'labelmap': {
      const renamed = Object.entries(labels).flatMap(([label, own]) => {
        const matcher = pattern.matcher(label);
        return matcher.find() ? [[expandGroups(replacement, (group) => matcher.group(group)), own] as const] : [];
      });
      return { ...labels, ...Object.fromEntries(renamed) };
    }
    case 'labeldrop':
      return without(matches);
    case 'labelkeep':
      return without((label) => !matches(label));
    default:
      throw new Error(`unknown relabeling action ${rule.action}`);
  }
}

/** RE2, as in Prometheus: the time is linear, whatever the expression. */
function patternOf(rule: Relabeling, regex: string): RE2JS {
  return getOrCreate(patterns, rule, () => RE2JS.compile(`^(?s:${regex})$`));
}

/** Without a value, a label does not exist. */
function set(labels: Labels, label: string, value: string): Labels {
  const { [label]: _old, ...others } = labels;
  return value === '' ? others : { ...others, [label]: value };
}

/** `$1`, `${1}`, `${name}`; `$$` is a dollar sign. Unknown groups are empty. */
function expandGroups(text: string, group: (which: number | string) => string | null): string {
  return text.replaceAll(/\$(?:\$|\{(\w+)\}|(\w+))/g, (_all, braced?: string, plain?: string) => {
    const which = braced ?? plain;
    if (which === undefined) return '$';
    try {
      return group(/^\d+$/.test(which) ? Number(which) : which) ?? '';
    } catch {
      return '';
    }
  });
}
