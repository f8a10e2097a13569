import { versioned } from '../../../core/cache/versioned-object';
import { EncodedObjects } from './encoded-objects';

const object = (name: string): ReturnType<typeof versioned> =>
  versioned(name, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }, 1);

describe('EncodedObjects', () => {
  it('encodes objects once, and forgets those that were not used for long when the limit is reached', () => {
    const encoded: string[] = [];
    const remembered = new EncodedObjects(({ key }) => {
      encoded.push(key);
      return Buffer.alloc(10);
    }, 40);
    const objects = { a: object('a'), b: object('b'), c: object('c'), d: object('d'), e: object('e') };
    for (const name of ['a', 'a', 'b', 'c', 'a', 'd', 'a', 'e'] as const) {
      expect(remembered.get(objects[name])).toHaveLength(10);
    }
    expect(encoded).toEqual(['a', 'b', 'c', 'd', 'e']);
    remembered.get(objects.b);
    expect(encoded).toEqual(['a', 'b', 'c', 'd', 'e', 'b']);
  });
});
