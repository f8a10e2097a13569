import { getHeapStatistics } from 'node:v8';
import { collectGarbage } from './startup-memory';

const MB = 2 ** 20;
const heapSize = () => getHeapStatistics().total_heap_size;

/** @returns the size of the heap while it contained half a million objects */
function useMemory(): number {
  const objects = Array.from({ length: 500_000 }, (_, index) => ({ index, text: `${index}` }));
  return objects.length > 0 ? heapSize() : 0;
}

it('returns the memory of objects that are no longer used to the system', () => {
  const before = useMemory();
  collectGarbage();
  expect(before - heapSize()).toBeGreaterThan(10 * MB);
});
