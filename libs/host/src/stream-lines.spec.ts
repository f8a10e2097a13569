import { PassThrough } from 'node:stream';
import { streamLines } from './stream-lines';

it('reports an error of the stream only while its lines are read', async () => {
  const stream = new PassThrough();
  const first = streamLines(stream)[Symbol.asyncIterator]().next();
  stream.emit('error', new Error('reset'));
  await expect(first).rejects.toThrow('reset');
  expect(() => stream.emit('error', new Error('aborted'))).not.toThrow();
});
