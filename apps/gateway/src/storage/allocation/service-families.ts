import { type ServiceSpec } from '#api';
import { type DeepReadonly, field, type FieldError, jsonEquals } from '#machinery';
import { ipFamily, type IpFamily } from '#network';

export type Spec = DeepReadonly<ServiceSpec>;

/**
 * Sets the IP families of a Service (KEP-563), as far as the client leaves them open, and removes the second family and
 * its address if an update asks for a single one.
 * @param configured families of the cluster, the default one first
 */
export function setFamilies(spec: ServiceSpec, old: Spec | undefined, configured: readonly IpFamily[]): FieldError[] {
  if (keepsPreference(spec, old)) return [];
  const isFree = clusterIpOf(spec) === 'None' && Object.keys(spec.selector ?? {}).length === 0;
  // Without a policy, an update must not change the number of families.
  const policy = (spec.ipFamilyPolicy ??= old?.ipFamilyPolicy ?? (isFree ? 'RequireDualStack' : 'SingleStack'));
  const errors = old === undefined ? [] : followPolicy(spec, old);
  errors.push(...checkPolicy(spec), ...inferFamilies(spec, configured));
  if (errors.length > 0) return errors;
  // The endpoints of headless Services without a selector may be outside of the cluster.
  if (!isFree) errors.push(...checkConfigured(spec, configured));
  if (errors.length > 0) return errors;
  const [first = configured[0] ?? 'IPv4'] = (spec.ipFamilies ??= []);
  const isDual = policy !== 'SingleStack' && (isFree || configured.length > 1);
  if (spec.ipFamilies.length < 2) spec.ipFamilies = isDual ? [first, otherFamily(first)] : [first];
  return [];
}

/**
 * Whether an update changes neither the families nor the addresses of a Service with `PreferDualStack`. Such a Service
 * keeps its number of families, even if the cluster has gained or lost the second one meanwhile.
 */
function keepsPreference(spec: Spec, old: Spec | undefined): boolean {
  return (
    old?.type === spec.type &&
    old?.ipFamilyPolicy === 'PreferDualStack' &&
    spec.ipFamilyPolicy === 'PreferDualStack' &&
    jsonEquals(spec.clusterIPs ?? [], old.clusterIPs ?? []) &&
    jsonEquals(spec.ipFamilies ?? [], old.ipFamilies ?? [])
  );
}

/** Only `SingleStack` removes the second family and its address. */
function followPolicy(spec: ServiceSpec, old: Spec): FieldError[] {
  const { clusterIPs = [], ipFamilies = [] } = spec;
  const { clusterIPs: oldIps = [], ipFamilies: oldFamilies = [] } = old;
  if (spec.ipFamilyPolicy === 'SingleStack') {
    if (jsonEquals(clusterIPs, oldIps) && clusterIPs.length > 1) spec.clusterIPs = clusterIPs.slice(0, 1);
    if (jsonEquals(ipFamilies, oldFamilies) && ipFamilies.length > 1) spec.ipFamilies = ipFamilies.slice(0, 1);
    return [];
  }
  const isReduced = (list: readonly string[], before: readonly string[]): boolean =>
    list.length > 0 && list.length < before.length;
  return [
    ...(isReduced(clusterIPs, oldIps) ? [invalidPolicy(spec, releaseText('cluster IP'))] : []),
    ...(isReduced(ipFamilies, oldFamilies) ? [invalidPolicy(spec, releaseText('IP family'))] : []),
  ];
}

function checkPolicy(spec: Spec): FieldError[] {
  if (spec.ipFamilyPolicy !== 'SingleStack') return [];
  const needsTwo = (what: string): FieldError =>
    invalidPolicy(spec, `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`);
  return [
    ...(spec.clusterIPs?.length === 2 ? [needsTwo('cluster IPs')] : []),
    ...(spec.ipFamilies?.length === 2 ? [needsTwo('IP families')] : []),
  ];
}

/** Adds the families of addresses that the client chose. */
function inferFamilies(spec: ServiceSpec, configured: readonly IpFamily[]): FieldError[] {
  const addresses = spec.clusterIPs ?? (spec.clusterIP === undefined ? [] : [spec.clusterIP]);
  return addresses.flatMap((address, index) => {
    const family = ipFamily(address);
    if (family === undefined || index < (spec.ipFamilies?.length ?? 0)) return [];
    if (!configured.includes(family)) {
      return [field.invalid(`spec.clusterIPs[${index}]`, addresses, `${family} is not configured on this cluster`)];
    }
    spec.ipFamilies = [...(spec.ipFamilies ?? []), family];
    return [];
  });
}

function checkConfigured(spec: Spec, configured: readonly IpFamily[]): FieldError[] {
  const isImpossible = spec.ipFamilyPolicy === 'RequireDualStack' && configured.length < 2;
  return [
    ...(isImpossible ? [invalidPolicy(spec, 'this cluster is not configured for dual-stack services')] : []),
    ...(spec.ipFamilies ?? []).flatMap((family, index) =>
      configured.some((one) => one === family)
        ? []
        : [field.invalid(`spec.ipFamilies[${index}]`, family, 'not configured on this cluster')],
    ),
  ];
}

function clusterIpOf({ clusterIPs, clusterIP }: Spec): string | undefined {
  return clusterIPs?.[0] ?? clusterIP;
}

function otherFamily(family: string): IpFamily {
  return family === 'IPv4' ? 'IPv6' : 'IPv4';
}

function releaseText(what: string): string {
  return `must be 'SingleStack' to release the secondary ${what}`;
}

function invalidPolicy({ ipFamilyPolicy }: Spec, text: string): FieldError {
  return field.invalid('spec.ipFamilyPolicy', ipFamilyPolicy, text);
}
