import { silentLogger } from '#telemetry';
import { AnnouncedAddresses } from './announced-addresses';

test('retries to stop announcing an IPv6 address', async () => {
  let metric = 0;
  const routes = new Set<string>();
  const proxies = new Set<string>();
  let fails = true;
  const run = (argv: readonly string[]) => {
    const respond = (output: readonly object[] = [], code = 0) =>
      Promise.resolve({ code, stdout: JSON.stringify(output), stderr: '' });
    const text = argv.join(' ');
    if (text.includes('-6 route show')) return respond([...routes].map((dst) => ({ dst, metric })));
    if (text.includes('neighbour show')) return respond([...proxies].map((dst) => ({ dst, dev: 'eth0' })));
    if (text.includes('address show')) {
      const addresses = [{ local: 'fd00::1', prefixlen: 64 }];
      return respond([{ ifname: 'eth0', address: '02:00:00:00:00:01', link_type: 'ether', addr_info: addresses }]);
    }
    if (text.startsWith('ip route replace')) {
      metric = Number(argv.at(-1));
      routes.add('fd00::8');
    }
    if (text.startsWith('ip route delete')) routes.clear();
    if (text.includes('neighbour replace')) proxies.add('fd00::8');
    if (text.includes('neighbour delete')) {
      if (fails) return respond([], 1);
      proxies.clear();
    }
    return respond();
  };
  const addresses = new AnnouncedAddresses('t', run, silentLogger());
  await addresses.own(['fd00::8']);
  expect([...proxies]).toEqual(['fd00::8']);
  await expect(addresses.own([])).rejects.toThrow('neighbour delete');
  fails = false;
  await addresses.own([]);
  expect([routes.size, proxies.size]).toEqual([0, 0]);
});
