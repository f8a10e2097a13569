import { type KubernetesObject } from '#machinery';
import { nodes } from '../core/nodes';
import { ingresses } from '../networking/ingresses';
import { networkPolicies } from '../networking/network-policies';
import { pods } from '../pods/pods';
import { endpointSlices } from '../services/endpoint-slices';
import { endpoints } from '../services/endpoints';
import { services } from '../services/services';
import { type ResourceStrategy } from '../strategy';
import { defaulted, problemsOf, updateProblemsOf } from './strategy.fixture';

const zeros = 'must not have leading 0s';
const hostBits = 'must not have bits set beyond the prefix length';
const metadata = { name: 'a' };
const ports = [{ port: 80 }];

function warningsOf<T extends KubernetesObject>(strategy: ResourceStrategy<T>, body: object): readonly string[] {
  return strategy.warningsOnCreate?.(defaulted(strategy, body) as never) ?? [];
}

function policy(...blocks: readonly object[]): object {
  return { metadata, spec: { podSelector: {}, ingress: [{ from: blocks.map((ipBlock) => ({ ipBlock })) }] } };
}

function slice(addressType: string, address: string, labels = {}): object {
  return { metadata: { ...metadata, labels }, addressType, endpoints: [{ addresses: [address] }] };
}

describe('new objects reject ambiguous addresses', () => {
  it('in pods', () => {
    const spec = {
      containers: [{ name: 'a', image: 'a' }],
      dnsConfig: { nameservers: ['010.0.0.1'] },
      hostAliases: [{ ip: '::ffff:10.0.0.1' }],
    };
    expect(problemsOf(pods, { metadata, spec })).toEqual([
      `spec.dnsConfig.nameservers[0]: Invalid value: "010.0.0.1": ${zeros}`,
      'spec.hostAliases[0].ip: Invalid value: "::ffff:10.0.0.1": must not be an IPv4-mapped IPv6 address',
    ]);
  });

  it('in services', () => {
    expect(problemsOf(services, { spec: { ports, clusterIP: '10.96.0.09' } })).toEqual([
      `spec.clusterIPs[0]: Invalid value: "10.96.0.09": ${zeros}`,
    ]);
    const spec = {
      type: 'LoadBalancer',
      ports,
      externalIPs: ['192.0.2.01'],
      loadBalancerSourceRanges: ['192.0.2.1/24'],
    };
    expect(problemsOf(services, { spec })).toEqual([
      `spec.externalIPs[0]: Invalid value: "192.0.2.01": ${zeros}`,
      `spec.LoadBalancerSourceRanges[0]: Invalid value: "192.0.2.1/24": ${hostBits}`,
    ]);
  });

  it('in nodes, network policies and endpoints', () => {
    expect(problemsOf(nodes, { metadata, spec: { podCIDRs: ['10.244.0.1/24'] } })).toEqual([
      `spec.podCIDRs[0]: Invalid value: "10.244.0.1/24": ${hostBits}`,
    ]);
    expect(problemsOf(networkPolicies, policy({ cidr: '10.0.0.1/8', except: ['10.1.0.1/16'] }))).toEqual([
      `spec.ingress[0].from[0].ipBlock.cidr: Invalid value: "10.0.0.1/8": ${hostBits}`,
      `spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "10.1.0.1/16": ${hostBits}`,
    ]);
    expect(problemsOf(endpoints, { metadata, subsets: [{ addresses: [{ ip: '10.0.0.01' }] }] })).toEqual([
      `subsets[0].addresses[0].ip: Invalid value: "10.0.0.01": ${zeros}`,
    ]);
    expect(problemsOf(endpointSlices, slice('IPv4', '10.0.0.01'))).toEqual([
      `endpoints[0].addresses[0]: Invalid value: "10.0.0.01": ${zeros}`,
    ]);
    expect(problemsOf(endpointSlices, slice('IPv6', 'FD00::1'))).toEqual([
      'endpoints[0].addresses[0]: Invalid value: "FD00::1": must be in canonical form ("fd00::1")',
    ]);
  });
});

describe('updates accept stored addresses at other places', () => {
  it('in services', () => {
    const balancer = { type: 'LoadBalancer', ports };
    const old = { spec: { ...balancer, externalIPs: ['192.0.2.01'], loadBalancerSourceRanges: ['192.0.2.1/24'] } };
    const moved = {
      ...balancer,
      externalIPs: ['192.0.2.5', '192.0.2.01', '192.0.2.02'],
      loadBalancerSourceRanges: ['10.0.0.0/8', ' 192.0.2.1/24 '],
    };
    expect(updateProblemsOf(services, old, { spec: moved })).toEqual([
      `spec.externalIPs[2]: Invalid value: "192.0.2.02": ${zeros}`,
    ]);
  });

  it('in network policies', () => {
    const old = policy({ cidr: '10.0.0.1/8', except: ['10.1.0.1/16'] });
    expect(updateProblemsOf(networkPolicies, old, policy({ cidr: '::/0' }, { cidr: '10.1.0.1/16' }))).toEqual([]);
    expect(updateProblemsOf(networkPolicies, old, policy({ cidr: '10.1.0.2/16' }))).toHaveLength(1);
  });

  it('in statuses', () => {
    const pod = (...ips: string[]): object => ({
      metadata,
      spec: { containers: [] },
      status: { podIPs: ips.map((ip) => ({ ip })) },
    });
    expect(updateProblemsOf(pods, pod('10.0.0.01'), pod('fd00::1', '10.0.0.01'), 'status')).toEqual([]);
    expect(updateProblemsOf(pods, pod('10.0.0.1'), pod('10.0.0.01'), 'status')).toEqual([
      `status.podIPs[0]: Invalid value: "10.0.0.01": ${zeros}`,
    ]);
    const balanced = (ip: string): object => ({
      metadata,
      spec: { type: 'LoadBalancer' },
      status: { loadBalancer: { ingress: [{ ip }] } },
    });
    for (const strategy of [services, ingresses] as unknown as ResourceStrategy[]) {
      expect(updateProblemsOf(strategy, balanced('192.0.2.01'), balanced('192.0.2.01'), 'status')).toEqual([]);
      expect(updateProblemsOf(strategy, balanced('192.0.2.1'), balanced('192.0.2.01'), 'status')).toEqual([
        `status.loadBalancer.ingress[0].ip: Invalid value: "192.0.2.01": ${zeros}`,
      ]);
    }
  });
});

describe('other forms of IPv6 addresses cause warnings', () => {
  const address = (place: string): string =>
    `${place}: IPv6 address "FD00::1" should be in RFC 5952 canonical format ("fd00::1")`;
  const range = (place: string): string =>
    `${place}: IPv6 CIDR value "FD00::/64" should be in RFC 5952 canonical format ("fd00::/64")`;

  it('in pods and nodes', () => {
    const spec = { containers: [], dnsConfig: { nameservers: ['FD00::1'] }, hostAliases: [{ ip: 'FD00::1' }] };
    expect(warningsOf(pods, { metadata, spec })).toEqual([
      address('spec.dnsConfig.nameservers[0]'),
      address('spec.hostAliases[0].ip'),
    ]);
    expect(warningsOf(nodes, { metadata, spec: { podCIDRs: ['FD00::/64'] } })).toEqual([range('spec.podCIDRs[0]')]);
  });

  it('in services, in the order of upstream', () => {
    const spec = {
      type: 'LoadBalancer',
      clusterIP: 'FD00::1',
      clusterIPs: ['FD00::1'],
      externalIPs: ['FD00::1'],
      loadBalancerIP: 'FD00::1',
      loadBalancerSourceRanges: ['FD00::/64'],
      externalName: 'a.example.com',
    };
    expect(warningsOf(services, { spec })).toEqual([
      address('spec.clusterIPs[0]'),
      address('spec.externalIPs[0]'),
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
      address('spec.loadBalancerIP'),
      range('spec.loadBalancerSourceRanges[0]'),
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ]);
  });

  it('in network policies and endpoints', () => {
    expect(warningsOf(networkPolicies, policy({ cidr: '::/0', except: ['FD00::/64'] }))).toEqual([
      range('spec.ingress[0].from[0].ipBlock.except[0]'),
    ]);
    const subsets = [{ notReadyAddresses: [{ ip: 'FD00::1' }] }];
    expect(warningsOf(endpoints, { metadata, subsets })).toEqual([address('subsets[0].notReadyAddresses[0].ip')]);
    const labels = { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' };
    expect(warningsOf(endpoints, { metadata: { ...metadata, labels }, subsets })).toEqual([]);
    expect(warningsOf(endpointSlices, slice('IPv6', 'FD00::1'))).toEqual([address('endpoints[0].addresses[0]')]);
  });

  it('in statuses', () => {
    const status = { podIPs: [{ ip: 'FD00::1' }], loadBalancer: { ingress: [{ ip: 'FD00::1' }] } };
    const warningsOnStatus = (strategy: ResourceStrategy): readonly string[] | undefined =>
      strategy.subresources?.status?.warningsOnUpdate?.({ status } as never, {});
    expect(warningsOnStatus(pods as never)).toEqual([address('status.podIPs[0].ip')]);
    expect(warningsOnStatus(ingresses as never)).toEqual([address('status.loadBalancer.ingress[0]')]);
  });
});
