import { DomainLimits } from '#acme';
import { type Ingress } from '#api';
import { compute, gateway } from '../testing/gateway-cluster';
import { collectDemands } from './demands';

function ingress(namespace: string, year: number, secretName?: string): Ingress {
  const metadata = { namespace, name: 'web', creationTimestamp: `${year}-01-01T00:00:00Z` };
  return { metadata, spec: { rules: [{ host: 'a.test' }], tls: [{ secretName }] } };
}

it("refuses a host of another namespace's older Ingress, unless that namespace may not use it", () => {
  const ingresses = [ingress('new', 2026, 'tls'), ingress('old', 2025)];
  const demand = (...limits: string[]) => collectDemands(ingresses, [], new DomainLimits(limits)).get('new/tls');
  expect(demand()).toMatchObject({ hosts: [], refusals: [expect.stringContaining('another namespace')] });
  expect(demand('new=a.test')).toMatchObject({ hosts: ['a.test'], refusals: [] });
});

it('takes the hosts of listeners that end TLS with a Secret of their own namespace', () => {
  const listener = (hostname: string, reference = {}, mode = 'Terminate') => ({
    name: hostname,
    hostname,
    port: 443,
    protocol: mode === 'Terminate' ? 'HTTPS' : 'TLS',
    tls: { mode, certificateRefs: [{ name: 'tls', ...reference }] },
  });
  const main = gateway(
    listener('b.test'),
    listener('a.test'),
    listener('*.a.test'),
    listener('c.test', { namespace: 'other' }),
    listener('d.test', { name: 'x/status' }),
    listener('e.test', {}, 'Passthrough'),
  );
  expect([...collectDemands([], compute([main], []).rules.listeners, new DomainLimits())]).toEqual([
    ['infra/tls', { users: [main], hosts: ['a.test', 'b.test'], refusals: [expect.stringContaining('wildcard')] }],
  ]);
});
