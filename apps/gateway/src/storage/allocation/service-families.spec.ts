import { type ServiceSpec } from '#api';
import { setFamilies } from './service-families';

const single = ['IPv4'] as const;
const dual = ['IPv4', 'IPv6'] as const;
const headless = { clusterIP: 'None', clusterIPs: ['None'] };
const selector = { app: 'web' };
const ipv4 = '10.96.0.5';
const ipv6 = 'fd00:10:96::5';

describe('setFamilies', () => {
  it.each<[string, ServiceSpec, Partial<ServiceSpec>]>([
    ['a Service with a cluster IP', {}, { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }],
    [
      'a headless Service with a selector',
      { ...headless, selector },
      { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' },
    ],
    [
      'a headless Service without a selector',
      headless,
      { ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' },
    ],
    [
      'a headless Service without a selector that prefers IPv6',
      { ...headless, ipFamilies: ['IPv6'] },
      { ipFamilies: ['IPv6', 'IPv4'], ipFamilyPolicy: 'RequireDualStack' },
    ],
    [
      'a headless Service without a selector and with one family',
      { ...headless, ipFamilyPolicy: 'SingleStack' },
      { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' },
    ],
    ['a Service that prefers two families', { ipFamilyPolicy: 'PreferDualStack' }, { ipFamilies: ['IPv4'] }],
  ])('in a cluster with IPv4, %s', (_, spec, expected) => {
    const own = structuredClone(spec);
    expect(setFamilies(own, undefined, single)).toEqual([]);
    expect(own).toMatchObject(expected);
  });

  it.each<[string, ServiceSpec, Partial<ServiceSpec>]>([
    ['without a preference', {}, { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }],
    ['with an IPv6 address', { clusterIP: ipv6 }, { ipFamilies: ['IPv6'], ipFamilyPolicy: 'SingleStack' }],
    ['that prefers two families', { ipFamilyPolicy: 'PreferDualStack' }, { ipFamilies: ['IPv4', 'IPv6'] }],
    [
      'that requires two families, and has an IPv6 address',
      { ipFamilyPolicy: 'RequireDualStack', clusterIP: ipv6 },
      { ipFamilies: ['IPv6', 'IPv4'] },
    ],
    ['that is headless', { ...headless, selector }, { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }],
  ])('in a cluster with both families, a Service %s', (_, spec, expected) => {
    const own = structuredClone(spec);
    expect(setFamilies(own, undefined, dual)).toEqual([]);
    expect(own).toMatchObject(expected);
  });

  it.each<[ServiceSpec, string]>([
    [
      { clusterIP: 'fd00::1' },
      'spec.clusterIPs[0]: Invalid value: ["fd00::1"]: IPv6 is not configured on this cluster',
    ],
    [
      { ipFamilies: ['IPv4', 'IPv6'] },
      `spec.ipFamilyPolicy: Invalid value: "SingleStack": must be 'RequireDualStack' or 'PreferDualStack' when multiple IP families are specified`,
    ],
    [{ ipFamilies: ['IPv6'] }, 'spec.ipFamilies[0]: Invalid value: "IPv6": not configured on this cluster'],
    [
      { ipFamilyPolicy: 'RequireDualStack' },
      'spec.ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for dual-stack services',
    ],
  ])('rejects families that the cluster does not have: %j', (spec, expected) => {
    const errors = setFamilies(spec, undefined, single);
    expect(errors.map(({ field, message }) => `${field}: ${message}`)).toEqual([expected]);
  });
});

describe('an update', () => {
  const both: ServiceSpec = {
    ...{ type: 'ClusterIP', selector, ipFamilyPolicy: 'PreferDualStack' },
    ...{ clusterIP: ipv4, clusterIPs: [ipv4, ipv6], ipFamilies: ['IPv4', 'IPv6'] },
  };
  const one: ServiceSpec = {
    ...{ type: 'ClusterIP', selector, ipFamilyPolicy: 'SingleStack' },
    ...{ clusterIP: ipv4, clusterIPs: [ipv4], ipFamilies: ['IPv4'] },
  };

  it.each<[string, ServiceSpec, Partial<ServiceSpec>, Partial<ServiceSpec>]>([
    ['to a single family', both, { ipFamilyPolicy: 'SingleStack' }, { ipFamilies: ['IPv4'], clusterIPs: [ipv4] }],
    ['to two families', one, { ipFamilyPolicy: 'RequireDualStack' }, { ipFamilies: ['IPv4', 'IPv6'] }],
    ['without a policy', both, { ipFamilyPolicy: undefined }, { ipFamilyPolicy: 'PreferDualStack' }],
    // For instance one from before the cluster had both families.
    ['of something else', { ...one, ipFamilyPolicy: 'PreferDualStack' }, {}, { ipFamilies: ['IPv4'] }],
  ])('%s', (_, old, change, expected) => {
    const own = { ...structuredClone(old), ...change };
    expect(setFamilies(own, old, dual)).toEqual([]);
    expect(own).toMatchObject(expected);
  });

  it.each<[Partial<ServiceSpec>, string]>([
    [{ ipFamilies: ['IPv4'] }, "must be 'SingleStack' to release the secondary IP family"],
    [{ clusterIPs: [ipv4] }, "must be 'SingleStack' to release the secondary cluster IP"],
  ])('cannot remove a family by %j alone', (change, text) => {
    const errors = setFamilies({ ...structuredClone(both), ...change }, both, dual);
    expect(errors.map(({ message }) => message)).toEqual([`Invalid value: "PreferDualStack": ${text}`]);
  });
});
