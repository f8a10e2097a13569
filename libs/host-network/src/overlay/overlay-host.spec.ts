import { silentLogger } from '#telemetry';
import { createOverlayHost } from './overlay-host';

test('connects hosts by IPv4 although IPv6 routes fail', async () => {
  const interfaces = [{ ifname: 'pods', mtu: 1500, addr_info: [{ family: 'inet', local: '10.244.0.1' }] }];
  const batches: string[] = [];
  const run = (argv: readonly string[], input = '') => {
    if (argv.includes('-batch')) {
      batches.push(`${argv[0]} ${input}`);
      const isRefused = input.includes('fd00:');
      return Promise.resolve({ code: isRefused ? 1 : 0, stdout: '', stderr: isRefused ? 'Permission denied' : '' });
    }
    const stdout = JSON.stringify(argv.includes('address') ? interfaces : []);
    return Promise.resolve({ code: 0, stdout, stderr: '' });
  };
  const settings = new Map<string, string>();
  const files = {
    read: (path: string) => Promise.resolve(settings.get(path) ?? '0'),
    write: (path: string, value: string) => Promise.resolve(void settings.set(path, value)),
    list: () => Promise.resolve([]),
    interfaces: () => Promise.resolve([]),
  };
  const ranges = { clusterCidr: '10.244.0.0/16', ipv6ClusterCidr: 'fd00::/56' };
  const host = createOverlayHost({ cluster: 't', ...ranges, localIp: '192.0.2.1', logger: silentLogger(), run, files });
  const applying = host.apply({
    routes: [{ destination: 'fd00:0:0:1::/64', gateway: 'fd00::1' }],
    neighbours: [],
    forwarding: [{ mac: '0e:00:00:00:00:01', ip: '192.0.2.2' }],
  });
  await expect(applying).rejects.toThrow('ip: Permission denied');
  expect(batches.join()).toContain('bridge fdb replace 0e:00:00:00:00:01');
  expect(settings.get('/proc/sys/net/ipv4/conf/pods/proxy_arp')).toBe('1');
});
