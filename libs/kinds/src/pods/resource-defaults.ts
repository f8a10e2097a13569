import { formatQuantity, parseQuantity, roundQuantityUp } from '#machinery';

type ResourceList = Record<string, string>;

/** Exponent to which quantities are rounded up (`SetDefaults_ResourceList`). */
const MILLI = -3;

export function roundResourceList(list: ResourceList | undefined): void {
  for (const name in list) {
    const quantity = parseQuantity(list[name]!);
    const rounded = roundQuantityUp(quantity, MILLI);
    if (rounded.nanos !== quantity.nanos) list[name] = formatQuantity(rounded);
  }
}

export function roundResources(resources: { limits?: ResourceList; requests?: ResourceList } | undefined): void {
  roundResourceList(resources?.limits);
  roundResourceList(resources?.requests);
}

/** Sets missing requests to the limits. */
export function setRequestsToLimits(resources: { limits?: ResourceList; requests?: ResourceList } | undefined): void {
  if (resources?.limits === undefined) return;
  resources.requests = { ...resources.limits, ...resources.requests };
}
