import { inBatches } from './batches';

it.each([
  ['makes no batch of no items', [], []],
  ['fills a batch up to its size', [4, 6, 1], [[4, 6], [1]]],
  ['limits the number of items', [1, 1, 1, 1], [[1, 1, 1], [1]]],
  ['puts an oversized item in a batch of its own', [11, 1, 12], [[11], [1], [12]]],
])('%s', (_name, sizes: number[], batches) => {
  expect([...inBatches(sizes, (size) => size, 10, 3)]).toEqual(batches);
});
