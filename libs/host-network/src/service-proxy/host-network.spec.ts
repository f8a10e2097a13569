import { silentLogger } from '#telemetry';
import { createHostNetwork } from './host-network';

// Jest does not find TypeScript files by the names that dynamic imports need.
jest.mock('./ipv6/prepare-ipv6.js', () => jest.requireActual<object>('./ipv6/prepare-ipv6'), { virtual: true });

const files = {
  read: () => Promise.resolve('1'),
  write: () => Promise.resolve(),
  list: () => Promise.resolve([]),
  interfaces: () => Promise.resolve([]),
};

test('deletes the IPv6 rules of an earlier process if the cluster has no IPv6', async () => {
  const tables = new Set(['ip nestor-t', 'ip6 nestor-t', 'ip6 nestor-other']);
  const run = ([program = '', verb = '']: readonly string[], input = '') => {
    const deleted = /^delete table (.*)$/m.exec(input)?.[1];
    if (deleted !== undefined) tables.delete(deleted);
    const isList = program === 'nft' && verb === 'list';
    const stdout = isList ? [...tables].map((table) => `table ${table}\n`).join('') : '';
    return Promise.resolve({ code: 0, stdout, stderr: '' });
  };
  const options = { cluster: 't', clusterCidr: '10.244.0.0/16', logger: silentLogger(), run, files };
  const network = createHostNetwork(options);
  await network.prepare();
  await network.prepare();
  expect([...tables]).toEqual(['ip nestor-t', 'ip6 nestor-other']);
});

test('keeps half-closed connections in conntrack for an hour', async () => {
  const written: string[] = [];
  const write = async (path: string, value: string): Promise<void> => void written.push(`${path}=${value}`);
  const run = () => Promise.resolve({ code: 0, stdout: '', stderr: '' });
  const options = { cluster: 't', clusterCidr: '10.244.0.0/16', logger: silentLogger(), run };
  await createHostNetwork({ ...options, files: { ...files, write } }).prepare();
  expect(written).toEqual(['/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait=3600']);
});

test('logs once for each IP family that another firewall drops packets of pods', async () => {
  const rules = 'table inet mine {\n\tchain in {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n}\n';
  const run = ([program]: readonly string[]) =>
    Promise.resolve({ code: 0, stdout: program === 'nft' ? rules : '', stderr: '' });
  const commands: unknown[] = [];
  const logger = { ...silentLogger(), warn: (fields: { commands?: unknown }) => commands.push(fields.commands) };
  const cidrs = { clusterCidr: '10.244.0.0/16', ipv6ClusterCidr: 'fd00::/56' };
  const network = createHostNetwork({ cluster: 't', ...cidrs, logger: logger as never, run, files });
  await network.prepare();
  await network.prepare();
  expect(commands).toEqual([
    ['nft insert rule inet mine in ip saddr 10.244.0.0/16 accept'],
    ['nft insert rule inet mine in ip6 saddr fd00::/56 accept'],
  ]);
});
