import { type NetworkInterfaceInfo } from 'node:os';
import { virtualAddressProblem } from './address-checks';

const interfaces = [
  { address: '10.0.0.11', cidr: '10.0.0.11/24', internal: false },
  { address: '10.0.0.10', cidr: '10.0.0.10/32', internal: true },
] as NetworkInterfaceInfo[];

it.each([
  ['accepts an unused address of the network', '10.0.0.9', undefined],
  ['accepts the address that this server still holds', '10.0.0.10', undefined],
  ["rejects the server's own address", '10.0.0.11', expect.stringContaining('an address of this machine')],
  ['rejects an address of another network', '10.0.1.10', expect.stringContaining('not in the network')],
])('%s', (_, address, problem) => {
  expect(virtualAddressProblem(address, '10.0.0.11', interfaces)).toEqual(problem);
});
