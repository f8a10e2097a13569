import { parseNetworkList } from './network-list';

describe('CNI network configurations', () => {
  test('the newest of the versions that this runtime knows counts', () => {
    const list = { name: 'a', cniVersion: '0.4.0', cniVersions: ['1.0.0', '0.3.1', '9.0.0'], type: 'ptp' };
    expect(parseNetworkList(JSON.stringify(list)).cniVersion).toBe('1.0.0');
  });

  test('the configuration of a single plugin is a list of one', () => {
    const plugin = { name: 'pods', type: 'bridge', bridge: 'cni0' };
    expect(parseNetworkList(JSON.stringify(plugin))).toEqual({ name: 'pods', cniVersion: '0.1.0', plugins: [plugin] });
  });

  test.each([
    ['null', 'not a JSON object'],
    ['{"plugins":[{"type":"bridge"}]}', '"name" is missing'],
    ['{"name":"a","cniVersion":1,"plugins":[{"type":"bridge"}]}', '"cniVersion" is not a string'],
    ['{"name":"a","plugins":[]}', '"plugins" is empty'],
    ['{"name":"a"}', 'a plugin has no valid "type"'],
    ['{"name":"a","plugins":[null]}', 'a plugin has no valid "type"'],
    ['{"name":"a","plugins":[{"type":"../../bin/sh"}]}', 'a plugin has no valid "type"'],
    ['{"name":"a","plugins":[{"type":".."}]}', 'a plugin has no valid "type"'],
  ])('refuses %s', (text, message) => {
    expect(() => parseNetworkList(text)).toThrow(message);
  });
});
