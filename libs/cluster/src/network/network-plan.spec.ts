import { checkedPlan, freePlanIndex, networkPlan, podPrefixFor } from './network-plan';

describe('network plans', () => {
  it('use the addresses of upstream installers first', () => {
    expect(networkPlan({ plan: 0 })).toMatchObject({
      clusterCidr: '10.244.0.0/16',
      apiService: '10.96.0.1',
      dnsService: '10.96.0.10',
    });
  });

  it.each([
    ['no other cluster', ['192.0.2.2'], 0],
    ['beside another cluster', ['10.244.0.1'], 1],
    ['beside two other clusters', ['10.244.0.1', '10.243.0.1'], 2],
    ['in a network with addresses of the service range', ['10.96.3.4'], 1],
  ])('avoid addresses in use: %s', (_, addresses, index) => {
    expect(freePlanIndex(addresses)).toBe(index);
  });

  it.each([
    [1, '10.244.0.0/16'],
    [256, '10.244.0.0/16'],
    [257, '10.244.0.0/15'],
    [1025, '10.240.0.0/13'],
    [5000, '10.224.0.0/11'],
  ])('have pod addresses for %d nodes', (nodes, clusterCidr) => {
    const plan = networkPlan({ plan: 0, podPrefix: podPrefixFor(nodes) });
    expect(plan.clusterCidr).toBe(clusterCidr);
  });

  it('avoid addresses anywhere in a large pod range', () => {
    expect(networkPlan({ plan: freePlanIndex(['10.245.0.1'], 15), podPrefix: 15 }).clusterCidr).toBe('10.242.0.0/15');
  });

  it('have IPv6 ranges for as many nodes', () => {
    expect(networkPlan({ plan: 1 }, { dualStack: true }).ipv6).toEqual({
      clusterCidr: 'fd00:10:243::/56',
      gateway: 'fd00:10:243::1',
      serviceCidr: 'fd00:10:95::/112',
    });
    expect(networkPlan({ plan: 0, podPrefix: 11 }, { dualStack: true }).ipv6?.clusterCidr).toBe('fd00:10:224::/51');
    expect(networkPlan({ plan: 0 }).ipv6).toBeUndefined();
  });

  it('derive the well-known addresses from ranges that the user chose', () => {
    const ranges = { clusterCidr: ['172.20.0.0/16'], serviceCidr: ['172.21.4.0/24'] };
    const expected = { gateway: '172.20.0.1', apiService: '172.21.4.1', dnsService: '172.21.4.10' };
    expect(checkedPlan({ plan: 0, ...ranges }, ranges)).toMatchObject(expected);
  });

  it.each([
    [{}, { clusterCidr: ['10.1.0.0/16'] }, 'clusterCidr cannot be changed from 10.244.0.0/16'],
    [{ serviceCidr: ['10.244.4.0/24'] }, {}, 'overlap'],
    [{ clusterCidr: ['10.1.0.0/26'] }, {}, 'at least a /24'],
    [{}, { serviceCidr: ['10.96.0.0/16', 'fd00:1::/112'] }, 'needs dualStack'],
    [{ clusterDns: '10.1.0.10' }, {}, 'clusterDns must be in 10.96.0.0/16'],
    [{}, { clusterDns: '10.96.0.53' }, 'clusterDns cannot be changed from 10.96.0.10'],
    [{}, { clusterDomain: 'My_Domain.' }, 'clusterDomain must be a DNS name'],
  ])('refuse the ranges %j with the options %j', (ranges, options, problem) => {
    expect(() => checkedPlan({ plan: 0, ...ranges }, options)).toThrow(problem);
  });

  it('report that no address range is free', () => {
    const all = Array.from({ length: 256 }, (_, i) => `10.${i}.0.1`);
    expect(() => freePlanIndex(all)).toThrow('every address range');
  });
});

it('avoids the ranges of clusters that are stopped', () => {
  expect(freePlanIndex([], 16, [{ plan: 0 }, { plan: 5, clusterCidr: ['10.243.128.0/20'] }])).toBe(2);
});
