import { type RuleSet, type ServicePortRule } from '#network';
import { type ProgramResult } from '#host';
import { silentLogger } from '#telemetry';
import { type HostFiles } from '../host/host-files';
import { UdpFlows } from './udp-flows';

const routes = `Local:
  +-- 127.0.0.0/8 2 0 2
        |-- 127.0.0.1
           /32 host LOCAL
     |-- 192.0.2.0
        /24 link UNICAST
     |-- 192.0.2.1
        /32 host LOCAL
     |-- 192.0.2.255
        /32 link BROADCAST`;

const ipv6Addresses = `00000000000000000000000000000001 01 80 10 80       lo
20010db8000000000000000000000001 04 40 00 80     eth0
`;

const rule: ServicePortRule = {
  ...{ name: 'default/dns/udp/', protocol: 'udp', port: 53, clusterIp: '10.96.0.10', externalIps: [], nodePort: 30053 },
  ...{ internal: { kind: 'reject' }, external: { kind: 'reject' }, cluster: { kind: 'reject' } },
  ...{ flowEndpoints: [{ ip: '10.244.0.1', port: 5353 }], keepsExternalSource: false },
};
const dns: RuleSet = { rules: [rule] };

function start(run: () => Promise<ProgramResult>): { flows: UdpFlows; inputs: string[]; warnings: unknown[] } {
  const inputs: string[] = [];
  const warnings: unknown[] = [];
  const logger = {
    ...silentLogger(),
    info: () => undefined,
    warn: ({ err }: { err: Error }) => warnings.push(err.message),
  };
  const files = {
    read: async (path: string) => (path.endsWith('if_inet6') ? ipv6Addresses : routes),
  } as unknown as HostFiles;
  const flows = new UdpFlows(
    (_argv, input = '') => {
      inputs.push(input);
      return run();
    },
    files,
    logger as never,
  );
  return { flows, inputs, warnings };
}

test('checks cluster IPs, and node ports on the addresses of the node without loopback', async () => {
  const { flows, inputs, warnings } = start(async () => ({ code: 0, stdout: '1\n', stderr: '' }));
  await flows.deleteStale(dns);
  expect([inputs, warnings]).toEqual([['0a60000a 53 0af4000114e9\nc0000201 30053 0af4000114e9\n'], []]);
});

test('checks node ports of both IP families', async () => {
  const { flows, inputs } = start(async () => ({ code: 0, stdout: '0\n', stderr: '' }));
  await flows.deleteStale({
    rules: [rule, { ...rule, clusterIp: 'fd00::10', flowEndpoints: [{ ip: 'fd00::2', port: 5353 }] }],
  });
  expect(inputs.join()).toContain('20010db8000000000000000000000001 30053 fd00000000000000000000000000000214e9\n');
});

test('starts no program without UDP services', async () => {
  const { flows, inputs } = start(async () => ({ code: 0, stdout: '0\n', stderr: '' }));
  await flows.deleteStale({ rules: [{ ...rule, protocol: 'tcp' }] });
  expect(inputs).toEqual([]);
});

test('logs a failure once until its reason changes', async () => {
  const failures = ['no permission', 'no permission', 'no module'];
  const { flows, warnings } = start(async () => ({ code: 1, stdout: '', stderr: `${failures.shift()}\n` }));
  for (let i = 0; i < 3; i++) await flows.deleteStale(dns);
  expect(warnings).toEqual(['no permission', 'no module']);
});
