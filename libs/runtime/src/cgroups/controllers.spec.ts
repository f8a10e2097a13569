import { controllersLimit, enableControllers } from './controllers';

test('with cgroup v1 the mounted controllers limit containers', async () => {
  const hierarchies = { version: 1, mountPoints: { cpu: '/cg/cpu', cpuacct: '/cg/cpu', pids: '/cg/pids' } } as const;
  expect(await enableControllers(hierarchies, '/nestor')).toEqual(new Set(['cpu', 'pids']));
});

test('the condition names the missing controllers', () => {
  expect(controllersLimit(new Set(['cpu', 'memory', 'pids']))).toMatchObject({ isTrue: false });
  const limit = controllersLimit(new Set(['cpu', 'pids']));
  expect(limit).toMatchObject({ type: 'ResourceLimitsIgnored', isTrue: true, reason: 'CgroupControllersMissing' });
  expect(limit.message).toContain('controllers: memory; the kernel parameter cgroup_enable=memory');
});
