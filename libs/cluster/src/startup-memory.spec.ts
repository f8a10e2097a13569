import { getHeapStatistics } from 'node:v8';
import { collectGarbage } from './startup-memory';

const MB = 2 ** 20;
// Not the total size: the objects may fit into pages that other suites still use.
const heapSize = () => getHeapStatistics().used_heap_size;

/** @returns the size of the heap while it contained half a million objects */
function useMemory(): number {
  const objects = Array.from({ length: 500_000 }, (_, index) => ({ index, text: `${index}` }));
  return objects.length > 0 ? heapSize() : 0;
}

it('frees the memory of objects that are no longer used', () => {
  const before = useMemory();
  collectGarbage();
  expect(before - heapSize()).toBeGreaterThan(10 * MB);
});
