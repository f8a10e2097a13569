import { joinBatch } from './request-batch';

test('the first request of an iteration starts at once, and the others take each step together', async () => {
  const steps: string[] = [];
  const handle = async (name: string): Promise<void> => {
    await joinBatch();
    steps.push(`decode ${name}`);
    await Promise.resolve();
    steps.push(`store ${name}`);
  };
  // Callbacks of one iteration of the event loop, as from several sockets.
  const arrive = (name: string): Promise<void> => new Promise((resolve) => setImmediate(() => resolve(handle(name))));
  await Promise.all(['a', 'b', 'c'].map(arrive));
  expect(steps).toEqual(['decode a', 'store a', 'decode b', 'decode c', 'store b', 'store c']);
  expect(joinBatch()).toBeUndefined();
});
