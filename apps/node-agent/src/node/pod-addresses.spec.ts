import { type SandboxStatus } from '#runtime';
import { addressKeyOf, PodAddressPool } from './pod-addresses';

describe('PodAddressPool', () => {
  it('derives the IPv6 address of a pod from its IPv4 address', () => {
    const pool = new PodAddressPool();
    pool.configure('10.244.1.0/24', 'fd00:10:244:1::/64');
    const ip = pool.allocate('a') ?? '';
    expect([ip, pool.ipv6Of(ip)]).toEqual(['10.244.1.2', 'fd00:10:244:1::2']);
    expect(pool.ipv6Of('10.244.1.254')).toBe('fd00:10:244:1::fe');
    expect(pool.ipv6Of('10.244.2.2')).toBeUndefined();
  });

  it('passes a free address on to a pod with the same key, but not to another namespace', () => {
    const keyIn = (namespace: string) =>
      addressKeyOf({ metadata: { namespace, annotations: { 'nestor.dev/address-key': 'db' } } });
    const pool = new PodAddressPool();
    pool.configure('10.244.1.0/24');
    const ip = pool.allocate('old', keyIn('shop')) ?? '';
    expect(pool.allocate('replica', keyIn('shop'))).not.toBe(ip);
    pool.release('old');
    expect(pool.allocate('stranger', keyIn('other'))).not.toBe(ip);
    expect(pool.allocate('new', keyIn('shop'))).toBe(ip);

    pool.claimSandbox({ pod: { uid: 'old' }, ip } as SandboxStatus);
    expect(pool.holds('new', ip)).toBe(true);
    pool.release('new', false);
    expect(pool.allocate('new', keyIn('shop'))).not.toBe(ip);
  });

  it('keeps the addresses that a network plugin has chosen until the pod is gone', () => {
    const pool = new PodAddressPool();
    pool.configure('10.244.1.0/24', 'fd00:10:244:1::/64');
    pool.pair('a', '10.9.0.7', 'fd00:9::7');
    pool.pair('b', '10.244.1.2', 'fd00:10:244:1::2');
    expect(['10.9.0.7', '10.244.1.2'].map((ip) => pool.ipv6Of(ip))).toEqual(['fd00:9::7', 'fd00:10:244:1::2']);
    pool.release('a');
    expect(pool.ipv6Of('10.9.0.7')).toBeUndefined();
  });

  it('gives no IPv6 addresses without a range for them', () => {
    const pool = new PodAddressPool();
    pool.configure('10.244.1.0/24');
    expect(pool.ipv6Of('10.244.1.2')).toBeUndefined();
  });
});
