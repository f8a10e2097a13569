import { freePlanIndex, networkPlan, podPrefixFor } from './network-plan';

describe('network plans', () => {
  it('use the addresses of upstream installers first', () => {
    expect(networkPlan(0)).toMatchObject({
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
    const plan = networkPlan(0, podPrefixFor(nodes));
    expect(plan.clusterCidr).toBe(clusterCidr);
    expect(plan.maxNodes).toBeGreaterThanOrEqual(nodes);
  });

  it('avoid addresses anywhere in a large pod range', () => {
    expect(networkPlan(freePlanIndex(['10.245.0.1'], 15), 15).clusterCidr).toBe('10.242.0.0/15');
  });

  it('have IPv6 ranges for as many nodes', () => {
    expect(networkPlan(1, 16, true).ipv6).toEqual({
      clusterCidr: 'fd00:10:243::/56',
      gateway: 'fd00:10:243::1',
      serviceCidr: 'fd00:10:95::/112',
    });
    expect(networkPlan(0, 11, true).ipv6?.clusterCidr).toBe('fd00:10:224::/51');
    expect(networkPlan(0).ipv6).toBeUndefined();
  });

  it('report that no address range is free', () => {
    const all = Array.from({ length: 256 }, (_, i) => `10.${i}.0.1`);
    expect(() => freePlanIndex(all)).toThrow('every address range');
  });
});
