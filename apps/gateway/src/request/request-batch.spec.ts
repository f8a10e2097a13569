import { nextBatch } from './request-batch';

test('requests that arrive in separate callbacks take each step together', async () => {
  const steps: string[] = [];
  const handle = async (name: string): Promise<void> => {
    await nextBatch();
    steps.push(`decode ${name}`);
    await Promise.resolve();
    steps.push(`validate ${name}`);
  };
  // Callbacks of one iteration of the event loop, like those of two sockets.
  const arrive = (name: string): Promise<void> => new Promise((resolve) => setImmediate(() => resolve(handle(name))));
  await Promise.all([arrive('a'), arrive('b')]);
  await handle('c');
  expect(steps).toEqual(['decode a', 'decode b', 'validate a', 'validate b', 'decode c', 'validate c']);
});
