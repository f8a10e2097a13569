import { createRunCommand } from './command';

test('returns the whole list of the interfaces of a host with many pods', async () => {
  const argv = [process.execPath, '-e', "process.stdout.write('x'.repeat(500_000))"];
  expect((await createRunCommand()(argv)).stdout).toHaveLength(500_000);
});
