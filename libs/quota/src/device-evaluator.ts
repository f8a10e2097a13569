import { type ResourceResourceClaim } from '#api';
import {
  addQuantities,
  compareQuantities,
  type DeepReadonly,
  type Quantity,
  quantityOf,
  zeroQuantity,
} from '#machinery';
import { type QuotaContext, type QuotaEvaluator } from './evaluator';

const classSuffix = '.deviceclass.resource.k8s.io/devices';
const implicitPrefix = 'requests.deviceclass.resource.kubernetes.io/';
/** The most devices that a request can get, which counts for the allocation mode `All`. */
const maximumDevices = 32;

/** Whether a quota limits an extended resource, by its name or by the name of a DeviceClass (KEP-5004). */
export function countsExtendedResource(name: string): boolean {
  if (name.startsWith(implicitPrefix)) return true;
  // Other names in this domain are not extended resources.
  return /^requests\..*\//.test(name) && !name.includes('kubernetes.io/');
}

interface DeviceRequest {
  readonly deviceClassName?: string;
  readonly allocationMode?: string;
  readonly count?: number;
}

/** Counts the devices that ResourceClaims request, by DeviceClass and by extended resource. */
export const deviceClaimEvaluator: QuotaEvaluator = {
  countsUpdate: (subresource) => subresource === '',
  counts: (name) =>
    name === 'count/resourceclaims.resource.k8s.io' || name.endsWith(classSuffix) || countsExtendedResource(name),
  usageOf(object, context) {
    const usage = new Map([['count/resourceclaims.resource.k8s.io', quantityOf(1)]]);
    for (const { exactly, firstAvailable = [] } of (object as DeepReadonly<ResourceResourceClaim>).spec?.devices
      ?.requests ?? []) {
      // Which alternative will be chosen is unknown, so each class counts with its largest one.
      const byClass = new Map<string, Quantity>();
      for (const request of exactly === undefined ? firstAvailable : [exactly]) {
        const count = devicesOf(request);
        const className = request.deviceClassName ?? '';
        if (compareQuantities(count, byClass.get(className) ?? zeroQuantity) > 0) byClass.set(className, count);
      }
      for (const [className, count] of byClass) {
        for (const name of namesOf(className, context)) {
          usage.set(name, addQuantities(usage.get(name) ?? zeroQuantity, count));
        }
      }
    }
    return usage;
  },
  isInScope: () => false,
};

function devicesOf({ allocationMode, count = 0 }: DeviceRequest): Quantity {
  return quantityOf(allocationMode === 'All' ? maximumDevices : count);
}

function namesOf(className: string, { extendedResourceOf }: QuotaContext): string[] {
  const extended = extendedResourceOf?.(className);
  return [
    `${className}${classSuffix}`,
    `${implicitPrefix}${className}`,
    ...(extended === undefined ? [] : [`requests.${extended}`]),
  ];
}
