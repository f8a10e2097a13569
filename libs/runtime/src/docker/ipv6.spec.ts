import { checkProcess } from './ipv6';

test('recognizes that a PID of the engine belongs to another process on this machine', async () => {
  await expect(checkProcess(process.pid, 'f'.repeat(64))).rejects.toThrow('no process of container ffff');
});
