import { type Cluster } from '#api/federation';
import {
  type DeepReadonly,
  isObject,
  type KubernetesObject,
  type LabelMatcher,
  type Labels,
  type LabelSelector,
  labelSelectorMatcher,
  SelectorError,
} from '#machinery';
import { type ClusterAffinity, type ResourceSelector } from '../api/types';

/** How precisely a selector matches an object. Policies with a higher precision take precedence. */
export const precision = { none: 0, kind: 1, labels: 2, name: 3 } as const;

/** The precision of the best selector. @returns `precision.none` if none matches */
export function selectionPrecision(
  object: DeepReadonly<KubernetesObject>,
  selectors: DeepReadonly<ResourceSelector[]>,
): number {
  return Math.max(precision.none, ...selectors.map((selector) => precisionOf(object, selector)));
}

function precisionOf(
  { apiVersion, kind, metadata = {} }: DeepReadonly<KubernetesObject>,
  selector: DeepReadonly<ResourceSelector>,
): number {
  const { namespace = '', name = '', labelSelector } = selector;
  if (selector.apiVersion !== apiVersion || selector.kind !== kind) return precision.none;
  if (namespace !== '' && namespace !== metadata.namespace) return precision.none;
  // With a name, the labels do not count.
  if (name !== '') return name === metadata.name ? precision.name : precision.none;
  if (labelSelector === undefined) return precision.kind;
  return hasLabels(metadata.labels, labelSelector) ? precision.labels : precision.none;
}

/** Whether a cluster meets all parts of an affinity. An empty one matches every cluster. */
export function clusterMatches(
  { metadata = {}, spec }: DeepReadonly<Cluster>,
  affinity: DeepReadonly<ClusterAffinity>,
): boolean {
  const { labelSelector, fieldSelector, clusterNames = [], exclude = [] } = affinity;
  const name = metadata.name ?? '';
  if (exclude.includes(name) || (clusterNames.length > 0 && !clusterNames.includes(name))) return false;
  if (labelSelector !== undefined && !hasLabels(metadata.labels, labelSelector)) return false;
  const fields: Readonly<Record<string, readonly string[]>> = {
    provider: spec.provider === undefined ? [] : [spec.provider],
    region: spec.region === undefined ? [] : [spec.region],
    zone: spec.zones ?? [],
  };
  return (fieldSelector?.matchExpressions ?? []).every(({ key, operator, values = [] }) => {
    const isAmong = (fields[key] ?? []).some((value) => values.includes(value));
    return operator === 'In' ? isAmong : !isAmong;
  });
}

/** What is wrong with the label selectors anywhere in a policy's spec. Its schema cannot check them. */
export function selectorErrors(value: unknown): readonly string[] {
  if (Array.isArray(value)) return value.flatMap(selectorErrors);
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, field]) => {
    // The value of an override is any JSON.
    if (name !== 'labelSelector') return name === 'value' ? [] : selectorErrors(field);
    const matcher = matcherOf(field as LabelSelector);
    return matcher instanceof SelectorError ? [matcher.message] : [];
  });
}

/** An invalid selector matches nothing. If it threw, one policy would stop all templates from being placed. */
function hasLabels(labels: Labels | undefined, selector: DeepReadonly<LabelSelector>): boolean {
  const matcher = matcherOf(selector);
  return !(matcher instanceof SelectorError) && matcher.matches(labels);
}

function matcherOf(selector: DeepReadonly<LabelSelector>): LabelMatcher | SelectorError {
  try {
    return labelSelectorMatcher(selector);
  } catch (error) {
    if (error instanceof SelectorError) return error;
    throw error;
  }
}
