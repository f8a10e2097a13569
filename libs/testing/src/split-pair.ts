import { Duplex } from 'node:stream';

/** Two connected streams. What one writes arrives at the other in pieces of the given sizes, which repeat. */
export function splitPair(sizes: readonly number[]): [Duplex, Duplex] {
  let count = 0;
  const end = (peer: () => Duplex): Duplex =>
    new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        // Not within `write`, which no socket does either.
        setImmediate(() => {
          for (let at = 0; at < chunk.length && !peer().destroyed;) {
            const size = sizes[count++ % sizes.length] ?? chunk.length;
            peer().push(Buffer.from(chunk.subarray(at, (at += size))));
          }
          done();
        });
      },
      final: (done) => {
        peer().push(null);
        done();
      },
    });
  const first: Duplex = end(() => second);
  const second: Duplex = end(() => first);
  return [first, second];
}
