import { type ScopedResourceSelectorRequirement } from '#api';
import { type DeepReadonly, type KubernetesObject, type Quantity } from '#machinery';

/** Amounts by the names that quotas use: `pods`, `requests.cpu`, `count/configmaps` … */
export type Usage = ReadonlyMap<string, Quantity>;

export type ScopeRequirement = DeepReadonly<ScopedResourceSelectorRequirement>;

/** What usage depends on besides the object. */
export interface QuotaContext {
  readonly nowMs: number;
  /** The extended resource that the devices of a DeviceClass provide, if it names one. */
  readonly extendedResourceOf?: (deviceClass: string) => string | undefined;
}

/** Counts the objects of one resource. */
export interface QuotaEvaluator {
  /** Whether an update can increase the usage, or move the object to other scopes. */
  countsUpdate(
    subresource: string,
    object: DeepReadonly<KubernetesObject>,
    old: DeepReadonly<KubernetesObject>,
  ): boolean;
  /** Whether the evaluator computes the amount with this name. */
  counts(name: string): boolean;
  /** What an object uses. */
  usageOf(object: DeepReadonly<KubernetesObject>, context: QuotaContext): Usage;
  isInScope(object: DeepReadonly<KubernetesObject>, scope: ScopeRequirement): boolean;
  /** Why a quota with these names cannot count an object that it covers, with upstream's text. */
  problemOf?(object: DeepReadonly<KubernetesObject>, names: readonly string[]): string | undefined;
}

/** Applies the operator of a scope selector to the value of an object, '' if it has none. */
export function matchesValue({ operator, values = [] }: ScopeRequirement, value: string): boolean {
  switch (operator) {
    case 'In':
      return value !== '' && values.includes(value);
    case 'NotIn':
      return !values.includes(value);
    case 'DoesNotExist':
      return value === '';
    default:
      return value !== '';
  }
}
