import { parseMarkers } from './markers';

describe('parseMarkers', () => {
  it.each([
    ['atomic', { listType: 'atomic' }],
    [
      'map(port protocol) merge(port)',
      { listType: 'map', mapKeys: ['port', 'protocol'], patchStrategy: ['merge'], patchMergeKey: 'port' },
    ],
    ['set merge', { listType: 'set', patchStrategy: ['merge'] }],
    ['merge,retainKeys(name)', { patchStrategy: ['merge', 'retainKeys'], patchMergeKey: 'name' }],
    ['default("/etc/ceph/keyring")', { default: '/etc/ceph/keyring' }],
    ['default(false)', { default: false }],
    ['atomic quantity', { listType: 'atomic', quantity: true }],
  ])('reads %s', (text, expected) => {
    expect(parseMarkers(text)).toEqual(expected);
  });

  it('rejects unknown words', () => {
    expect(() => parseMarkers('atomci')).toThrow('unknown marker atomci');
  });
});
