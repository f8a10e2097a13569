import { limitsOf } from './limits';

test('limits of missing controllers are left out', () => {
  const resources = { cpuShares: 2, memoryLimitBytes: 1, pidsLimit: 3 };
  const [cpu, memory, pids] = [{ shares: 2 }, { limit: 1, swap: 1 }, { limit: 3 }];
  expect(limitsOf(resources, new Set(['cpu', 'memory', 'pids']))).toEqual({ cpu, memory, pids });
  expect(limitsOf(resources, new Set(['cpu', 'pids']))).toEqual({ cpu, pids });
  expect(limitsOf(resources, new Set())).toEqual({});
});
