import { type Recovery } from '#cluster';
import { compareRecoveries } from './lineage';

const recoveries = (ids: string): Recovery[] =>
  ids.split('').map((id) => ({ id, time: '', survivor: { name: 'host1', address: '10.0.0.11' }, dropped: [] }));

it.each([
  ['', '', 'same'],
  ['ab', 'ab', 'same'],
  ['a', '', 'newer'],
  ['abc', 'a', 'newer'],
  ['a', 'ab', 'older'],
  ['a', 'b', 'diverged'],
  ['abc', 'ad', 'diverged'],
])('finds the recoveries "%s", compared with "%s", %s', (other, own, order) => {
  expect(compareRecoveries(recoveries(other), recoveries(own))).toBe(order);
});
