import { type ServiceCIDR } from '#api';
import { parseAddress } from '#network';
import { isInUse } from './service-cidr-controller';

const cidr = (name: string, ...cidrs: string[]): ServiceCIDR => ({ metadata: { name }, spec: { cidrs } });

test.each<[string, string[], boolean]>([
  ['no address', [], false],
  ['an address of another range', ['10.1.0.1'], false],
  ['an address that only this one contains', ['10.0.0.200'], true],
  ['an address that another one contains, too', ['10.0.0.5'], false],
  ['an address that only a deleted one contains, too', ['10.0.0.129'], true],
  ['an IPv6 address that only this one contains', ['fd00::5'], true],
])('whether a ServiceCIDR with %s is in use', (_, addresses, expected) => {
  const own = cidr('own', '10.0.0.0/24', 'fd00::/112');
  const deleted = cidr('deleted', '10.0.0.0/24');
  deleted.metadata = { ...deleted.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  const others = [own, cidr('part', '10.0.0.0/25'), cidr('other', '10.1.0.0/24'), deleted];
  expect(
    isInUse(
      own,
      others,
      addresses.flatMap((one) => parseAddress(one) ?? []),
    ),
  ).toBe(expected);
});
