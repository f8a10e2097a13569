import { type HostFiles } from '../host/host-files';
import { podNetworkOptions } from './pod-network';

const localIp = '192.0.2.11';

function files(mtu: string | undefined): HostFiles {
  return {
    interfaces: () =>
      Promise.resolve([
        { name: 'lo', address: '127.0.0.1' },
        { name: 'eth7', address: localIp },
      ]),
    read: (path) =>
      path === '/sys/class/net/eth7/mtu' && mtu !== undefined
        ? Promise.resolve(mtu)
        : Promise.reject(Object.assign(new Error(`no ${path}`), { code: 'ENOENT' })),
    write: () => Promise.reject(new Error('nothing to write')),
    list: () => Promise.resolve([]),
  };
}

test.each([
  ['vxlan', '9001', 8951],
  ['vxlan', '1500', 1450],
  ['wireguard', '1500', 1420],
  ['host-gw', '1500', 1500],
  ['vxlan', undefined, undefined],
] as const)('with backend %s and host MTU %s, pods get MTU %s', async (backend, underlay, mtu) => {
  const options = await podNetworkOptions({ proxyMasquerades: true, backend, localIp, files: files(underlay) });
  expect(options).toEqual({ isMasqueraded: false, ...(mtu === undefined ? {} : { mtu }) });
});

test('keeps the MTU of a bridge that has pods', async () => {
  const gateway = '10.244.0.1';
  const withBridge: HostFiles = {
    ...files(undefined),
    interfaces: async () => [
      { name: 'eth0', address: localIp },
      { name: 'br0', address: gateway },
    ],
    read: async (path) => (path.includes('br0') ? '1450' : '1500'),
  };
  const facts = { proxyMasquerades: true, backend: 'wireguard', localIp, gateway, files: withBridge } as const;
  expect((await podNetworkOptions(facts)).mtu).toBe(1450);
});

test('sets no MTU if no interface has the address, or only loopback', async () => {
  for (const address of ['192.0.2.99', '127.0.0.1']) {
    const facts = { proxyMasquerades: true, backend: 'vxlan', localIp: address, files: files('1500') } as const;
    expect(await podNetworkOptions(facts)).toEqual({ isMasqueraded: false });
  }
});

test('keeps the engine’s defaults without an overlay', async () => {
  const facts = { proxyMasquerades: false, localIp, files: files('1500') };
  expect(await podNetworkOptions(facts)).toEqual({ isMasqueraded: true });
});
