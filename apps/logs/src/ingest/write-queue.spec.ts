import { type ReceivedBatch } from './log-writer';
import { WriteQueue } from './write-queue';

it('stores a request that arrives just when the queue becomes empty', async () => {
  const write = jest.fn().mockResolvedValueOnce([1]).mockResolvedValueOnce([2]);
  const queue = new WriteQueue(write);
  const batch = { entries: Buffer.from('x') } as ReceivedBatch;
  expect(await queue.add([batch])).toEqual([1]);
  expect(await queue.add([batch])).toEqual([2]);
}, 1_000);

it('fails only the request that the database refuses', async () => {
  const queue = new WriteQueue((batches) =>
    batches.some(({ node }) => node === 'bad') ? Promise.reject(new Error('refused')) : Promise.resolve([1]),
  );
  const added = ['a', 'bad', 'b'].map((node) => queue.add([{ node, entries: Buffer.alloc(1) } as ReceivedBatch]));
  expect((await Promise.allSettled(added)).map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
});
