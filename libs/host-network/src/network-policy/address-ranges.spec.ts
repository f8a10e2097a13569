import { addressRanges } from './address-ranges';

it.each<[string, 'IPv4' | 'IPv6', { cidr: string; except?: string[] }[], string[] | undefined]>([
  ['joins blocks that touch', 'IPv4', [{ cidr: '10.0.0.128/25' }, { cidr: '10.0.0.0/25' }], ['10.0.0.0-10.0.0.255']],
  [
    'leaves out exceptions',
    'IPv4',
    [{ cidr: '10.0.0.0/30', except: ['10.0.0.1/32'] }],
    ['10.0.0.0', '10.0.0.2-10.0.0.3'],
  ],
  ['uses one IP family', 'IPv6', [{ cidr: '10.0.0.0/8' }, { cidr: 'fd00::/127' }], ['fd00::-fd00::1']],
  ['recognizes all IPv4 addresses', 'IPv4', [{ cidr: '0.0.0.0/1' }, { cidr: '128.0.0.0/1' }], undefined],
  ['recognizes all IPv6 addresses', 'IPv6', [{ cidr: '::/0' }], undefined],
  ['ignores invalid blocks', 'IPv4', [{ cidr: 'nonsense' }], []],
])('%s', (_, family, blocks, expected) => {
  expect(addressRanges(blocks, family)).toEqual(expected);
});
