import { type IPAddress, type ServiceCIDR } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, isPathSegmentName } from '#machinery';
import { canonicalCidr } from '../validation/address-forms';
import { isCidr, isIpv6 } from '../validation/addresses';
import { dnsSubdomain, each, immutable, invalids, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';

const spec = FieldPath.of('spec');
const cidrs = spec.child('cidrs');

export const serviceCidrValidation: Validation<ServiceCIDR> = {
  validateCreate: validateServiceCidr,
  validateUpdate: validateNewRanges,
};

/** Only a range of the other IP family may be added. */
function validateNewRanges(object: DeepReadonly<ServiceCIDR>, old: DeepReadonly<ServiceCIDR>): FieldError[] {
  const [ranges, before] = [object.spec?.cidrs ?? [], old.spec?.cidrs ?? []];
  const isAdded = before.length === 1 && ranges.length === 2;
  if (ranges.length !== before.length && !isAdded) return immutable(ranges, before, cidrs);
  return [
    ...before.flatMap((range, index) => immutable(ranges[index], range, cidrs.index(index))),
    ...(isAdded ? validateServiceCidr(object) : []),
  ];
}

function validateServiceCidr({ spec: own }: DeepReadonly<ServiceCIDR>): FieldError[] {
  const ranges = own?.cidrs ?? [];
  if (ranges.length === 0) return [field.required(cidrs, 'at least one CIDR required')];
  if (ranges.length > 2) {
    return [field.invalid(cidrs, goStruct(own, 'ServiceCIDRSpec'), 'may only hold up to 2 values')];
  }
  const families = new Set(ranges.map(isIpv6));
  if (families.size < ranges.length || (ranges.length === 2 && !ranges.every(isCidr))) {
    const text = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
    return [field.invalid(cidrs, ranges, text)];
  }
  return each(ranges, cidrs, (range, path) => canonicalCidr(range, path));
}

export const ipAddressValidation: Validation<IPAddress> = {
  validateCreate: validateIpAddress,
  validateUpdate: (object, old) => {
    const [parent, former] = [object, old].map((one) => goStruct(one.spec?.parentRef, 'ParentReference'));
    return [...validateIpAddress(object), ...immutable(parent, former, spec.child('parentRef'))];
  },
};

function validateIpAddress({ spec: own }: DeepReadonly<IPAddress>): FieldError[] {
  const path = spec.child('parentRef');
  if (own?.parentRef === undefined) return [field.required(path)];
  const { group = '', resource, namespace = '', name } = own.parentRef;
  const segment = (value: string | undefined, place: FieldPath): FieldError[] =>
    value ? invalids(isPathSegmentName(value), place, value) : [field.required(place)];
  return [
    ...(group === '' ? [] : dnsSubdomain(group, path.child('group'))),
    ...segment(resource, path.child('resource')),
    ...segment(name, path.child('name')),
    ...(namespace === '' ? [] : segment(namespace, path.child('namespace'))),
  ];
}
