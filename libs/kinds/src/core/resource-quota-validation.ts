import { type ResourceQuota, type ResourceQuotaSpec, type ScopedResourceSelectorRequirement } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { count, sameValue, type Validation } from '../validation/checks';
import { countedResources, resourceName, resourceQuantity } from '../validation/resources';

const spec = FieldPath.of('spec');

const podScopes = [
  'BestEffort',
  'CrossNamespacePodAffinity',
  'NotBestEffort',
  'NotTerminating',
  'PriorityClass',
  'Terminating',
];
const scopes = new Set([...podScopes, 'VolumeAttributesClass']);
/** Scopes without values, which only allow the operator Exists. */
const existentialScopes = new Set(podScopes.filter((scope) => scope !== 'PriorityClass'));
const conflicts = [
  ['Terminating', 'NotTerminating'],
  ['BestEffort', 'NotBestEffort'],
] as const;

const computeResources = new Set(
  ['cpu', 'memory', 'ephemeral-storage'].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
);

const countable = new Set([...countedResources, 'requests.storage']);

export const resourceQuotaValidation: Validation<ResourceQuota> = {
  validateCreate: validateQuota,
  validateUpdate: (quota, old) => [
    ...validateQuota(quota),
    ...(sameValue(scopesOf(quota), scopesOf(old))
      ? []
      : [field.invalid(spec.child('scopes'), quota.spec?.scopes, 'field is immutable')]),
  ],
};

function scopesOf({ spec: own }: DeepReadonly<ResourceQuota>): string[] {
  return [...new Set(own?.scopes)].sort();
}

function validateQuota({ spec: own = {} }: DeepReadonly<ResourceQuota>): FieldError[] {
  return [...validateAmounts(own.hard, spec.child('hard')), ...validateScopes(own), ...validateScopeSelector(own)];
}

export function validateQuotaStatus({ status }: DeepReadonly<ResourceQuota>): FieldError[] {
  return (['hard', 'used'] as const).flatMap((list) => validateAmounts(status?.[list], FieldPath.of('status', list)));
}

function validateAmounts(amounts: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  return Object.entries(amounts ?? {}).flatMap(([name, value]) => {
    const place = path.key(name);
    const isKnown = name.includes('/') || isQuotaResource(name);
    return [
      ...resourceName(name, place),
      ...(isKnown ? [] : [field.invalid(place, name, 'must be a standard resource for quota')]),
      ...resourceQuantity(name, value, place),
    ];
  });
}

function isQuotaResource(name: string): boolean {
  return computeResources.has(name) || countable.has(name) || /^(requests\.)?hugepages-/.test(name);
}

function validateScopes(own: DeepReadonly<ResourceQuotaSpec>): FieldError[] {
  const { scopes: list = [] } = own;
  if (list.length === 0) return [];
  return validateScopeSet(list, own, spec.child('scopes'), list);
}

function validateScopeSet(
  list: readonly string[],
  own: DeepReadonly<ResourceQuotaSpec>,
  path: FieldPath,
  shown: unknown,
): FieldError[] {
  const errors: FieldError[] = [];
  for (const scope of list) {
    if (!scopes.has(scope)) errors.push(field.invalid(path, shown, 'unsupported scope'));
    for (const name of Object.keys(own.hard ?? {})) {
      if (isScoped(scope, name)) continue;
      errors.push(field.invalid(path, shown, 'unsupported scope applied to resource'));
    }
  }
  for (const pair of conflicts) {
    if (pair.every((scope) => list.includes(scope))) errors.push(field.invalid(path, own.scopes, 'conflicting scopes'));
  }
  return errors;
}

/**
 * Scopes select pods, so they only apply to resources of pods. Best-effort pods use no resources, so only their number
 * can be limited. VolumeAttributesClass selects claims.
 */
function isScoped(scope: string, resource: string): boolean {
  if (!isQuotaResource(resource)) return true;
  if (scope === 'BestEffort') return resource === 'pods';
  if (scope === 'VolumeAttributesClass')
    return resource === 'persistentvolumeclaims' || resource === 'requests.storage';
  return !podScopes.includes(scope) || /^(?:pods|(?:requests\.|limits\.)?(?:cpu|memory))$/.test(resource);
}

function validateScopeSelector(own: DeepReadonly<ResourceQuotaSpec>): FieldError[] {
  if (own.scopeSelector === undefined) return [];
  const path = spec.child('scopeSelector', 'matchExpressions');
  const expressions = own.scopeSelector.matchExpressions ?? [];
  return [
    ...expressions.flatMap((expression) => validateExpression(expression, path)),
    ...validateScopeSet(
      expressions.map(({ scopeName }) => scopeName).filter((scope) => scopes.has(scope)),
      own,
      path,
      own.scopeSelector,
    ),
  ];
}

function validateExpression(
  { scopeName, operator, values }: DeepReadonly<ScopedResourceSelectorRequirement>,
  path: FieldPath,
): FieldError[] {
  const errors: FieldError[] = [];
  if (!scopes.has(scopeName)) errors.push(field.invalid(path.child('scopeName'), scopeName, 'unsupported scope'));
  if (existentialScopes.has(scopeName) && operator !== 'Exists') {
    const text = `must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity`;
    errors.push(field.invalid(path.child('operator'), operator, text));
  }
  if (operator === 'In' || operator === 'NotIn') {
    if (count(values) === 0) {
      const text = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
      errors.push(field.required(path.child('values'), text));
    }
    return errors;
  }
  if (operator !== 'Exists' && operator !== 'DoesNotExist') {
    return [...errors, field.invalid(path.child('operator'), operator, 'not a valid selector operator')];
  }
  if (count(values) > 0) {
    const text = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
    errors.push(field.invalid(path.child('values'), values, text));
  }
  return errors;
}
