import { formatMicroTime } from '#machinery';
import { findSilentComponents, type SignsOfLife } from './silent-components';

const now = Date.UTC(2027, 0, 1);
const controllers = [
  { name: 'scheduler', isOptional: false },
  { name: 'federation', isOptional: true },
];
const lease = (name: string, ageSeconds: number, holderIdentity = 'host') => ({
  metadata: { name },
  spec: {
    holderIdentity,
    leaseDurationSeconds: holderIdentity ? 15 : 1,
    renewTime: formatMicroTime(now - ageSeconds * 1000),
  },
});
const dnsSlice = (name: string) => ({
  addressType: 'IPv4',
  endpoints: [],
  metadata: {
    name,
    labels: { 'endpointslice.kubernetes.io/managed-by': 'dns.nestor', 'kubernetes.io/service-name': 'kube-dns' },
  },
});
const leading = lease('scheduler', 2);

it.each<[string, Partial<SignsOfLife>, string[]]>([
  ['a leader that renews its Lease', {}, []],
  ['a Lease that another replica is about to take', { leases: [lease('scheduler', 20)] }, []],
  ['a leader that hangs', { leases: [lease('scheduler', 30)] }, ['scheduler']],
  ['a controller that was stopped', { leases: [lease('scheduler', 12, '')] }, ['scheduler']],
  ['a controller that never started', { leases: [] }, ['scheduler']],
  ['a cluster that is starting', { leases: [], uptimeMs: 5_000 }, []],
  [
    'an idle controller in a shared election',
    { leases: [lease('scheduler', 900, 'host_grouped'), lease('nestor-controllers', 2)] },
    [],
  ],
  [
    'a shared election without a leader',
    { leases: [lease('scheduler', 2, 'host_grouped'), lease('nestor-controllers', 60)] },
    ['scheduler'],
  ],
  ['an optional controller that was stopped', { leases: [leading, lease('federation', 900, '')] }, []],
  ['an optional controller that hangs', { leases: [leading, lease('federation', 900)] }, ['federation']],
  ['DNS that was stopped', { hasDnsService: true }, ['dns']],
  ['DNS that hangs', { hasDnsService: true, slices: [dnsSlice('a')], leases: [leading, lease('a', 90)] }, ['dns']],
  [
    'one of two DNS replicas',
    { slices: [dnsSlice('a'), dnsSlice('b')], leases: [leading, lease('a', 90), lease('b', 2)] },
    [],
  ],
])('judges %s', (_, signs, names) => {
  const all = { leases: [leading], slices: [], hasDnsService: false, uptimeMs: 600_000, now, ...signs };
  expect(findSilentComponents(controllers, all).map(({ name }) => name)).toEqual(names);
});
