import { type ServicePortRule } from './service-rules';
import { renderUdpFrontends, udpFrontends } from './udp-frontends';

const endpoints = [{ ip: '10.244.0.1', port: 5353 }];
const rule: ServicePortRule = {
  ...{ name: 'default/dns/udp/', protocol: 'udp', port: 53, clusterIp: '10.96.0.10', externalIps: ['192.0.2.7'] },
  ...{ nodePort: 30053, internal: { kind: 'reject' }, external: { kind: 'reject' }, cluster: { kind: 'reject' } },
  ...{ flowEndpoints: endpoints, keepsExternalSource: false },
};

test('UDP services have a frontend for the cluster IP, each external IP, and the node port on each address', () => {
  expect(udpFrontends({ rules: [rule, { ...rule, protocol: 'tcp' }] }, ['192.0.2.1', '10.244.0.1'])).toEqual([
    { ip: '10.96.0.10', port: 53, endpoints },
    { ip: '192.0.2.7', port: 53, endpoints },
    { ip: '192.0.2.1', port: 30053, endpoints },
    { ip: '10.244.0.1', port: 30053, endpoints },
  ]);
});

test('node ports of each IP family have their own frontends', () => {
  const ipv6 = { ...rule, clusterIp: 'fd00::10', externalIps: [], flowEndpoints: [{ ip: 'fd00::2', port: 5353 }] };
  const atNode = udpFrontends({ rules: [rule, ipv6] }, ['192.0.2.1', '2001:db8::1']).filter(
    ({ port }) => port === 30053,
  );
  expect(atNode).toEqual([
    { ip: '192.0.2.1', port: 30053, endpoints },
    { ip: '2001:db8::1', port: 30053, endpoints: [{ ip: 'fd00::2', port: 5353 }] },
  ]);
});

test('addresses of both families are rendered as hexadecimal digits', () => {
  const frontends = [
    {
      ip: '10.96.0.10',
      port: 53,
      endpoints: [
        { ip: '10.244.0.1', port: 5353 },
        { ip: '10.244.0.2', port: 5353 },
      ],
    },
    { ip: '2001:db8::1', port: 53, endpoints: [] },
  ];
  expect(renderUdpFrontends(frontends)).toBe(
    '0a60000a 53 0af4000114e9 0af4000214e9\n20010db8000000000000000000000001 53\n',
  );
});
