import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sandboxOf } from '../../../../../../test/engine/runtime/container-runtime.contract';
import { addressesOf, CniNetwork } from './cni-network';

let directory: string;
let network: CniNetwork;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'nestor-net-'));
  network = new CniNetwork({ configurations: directory, plugins: [directory] });
  writeFileSync(join(directory, 'bridge'), '#!/bin/sh\necho broken >&2; exit 1\n', { mode: 0o755 });
});
afterEach(() => rmSync(directory, { recursive: true }));

const listOf = (name: string, ...plugins: { type: string; bridge?: string }[]) => ({
  name,
  cniVersion: '1.0.0',
  plugins,
});
const configure = (file: string, content: object): void =>
  writeFileSync(join(directory, file), JSON.stringify(content));

test('the first configuration by file name replaces the built-in network', async () => {
  expect(await network.condition()).toMatchObject({ isTrue: false, message: 'pods use the built-in network' });
  configure('20-b.conf', { name: 'b', type: 'bridge' });
  configure('10-a.conflist', listOf('a', { type: 'bridge' }));
  expect((await network.current())?.name).toBe('a');
  expect(await network.condition()).toMatchObject({ isTrue: true, reason: 'CniConfiguration' });
  writeFileSync(join(directory, '05-c.json'), '{');
  await expect(network.current()).rejects.toThrow(/^invalid CNI configuration .*05-c\.json: /);
  expect((await network.condition()).reason).toBe('InvalidCniConfiguration');
});

test.each([
  ['it belongs to Podman', listOf('podman', { type: 'bridge' })],
  ['it belongs to Podman', listOf('mine', { type: 'bridge', bridge: 'cni-podman1' })],
  ['it belongs to nerdctl', listOf('bridge', { type: 'bridge', bridge: 'nerdctl0' })],
  ['its plugin "tuning" is not in', listOf('other', { type: 'bridge' }, { type: 'tuning' })],
])('ignores a configuration because %s', async (reason, list) => {
  configure('87-other.conflist', list);
  expect(await network.current()).toBeUndefined();
  expect((await network.condition()).message).toContain(`87-other.conflist is ignored, because ${reason}`);
  configure('99-pods.conflist', listOf('pods', { type: 'bridge' }));
  expect((await network.current())?.name).toBe('pods');
});

test('only an installed plugin of a working network can fail its removal', async () => {
  const remove = (type: string, result?: object) =>
    network.remove('id', sandboxOf(), { list: listOf('a', { type }), result }, undefined);
  await expect(remove('bridge', {})).rejects.toThrow('failed (delete): broken');
  await remove('bridge');
  await remove('uninstalled', {});
});

test("the pod's address is the one of eth0", () => {
  const interfaces = [{ name: 'cni0' }, { name: 'eth0' }];
  const ips = [
    { address: '10.0.0.1/24', interface: 0 },
    { address: '10.0.0.7/24', interface: 1 },
    { address: 'fd00::7/64' },
  ];
  expect(addressesOf({ list: listOf('a'), result: { interfaces, ips } })).toEqual({ ip: '10.0.0.7', ipv6: 'fd00::7' });
});
