import { readSettings } from '#process';
import { AgentHarness } from '../testing/agent-harness';
import { nodeAllocatable } from './node-status';
import { type MachineRole, readReservation, reservedSettings } from './reserved';

const GiB = 2 ** 30;
const read = (env: NodeJS.ProcessEnv, role?: MachineRole, gibibytes = 4) =>
  readReservation(readSettings(reservedSettings, env), role, { cpu: 2, memory: gibibytes * GiB });

it('reserves nothing outside a cluster of servers', () => expect(read({})).toBeUndefined());

it("scales a server's default with its memory", () => {
  expect([1, 2, 4, 64].map((size) => read({}, 'server', size)!.memory / GiB)).toEqual([0.5, 0.75, 1, 2]);
});

it('subtracts both reservations from the capacity, and KUBE_RESERVED replaces the defaults', () => {
  const reserved = read({ KUBE_RESERVED: 'cpu=100m', SYSTEM_RESERVED: 'cpu=200m,memory=1Gi' }, 'server');
  const config = { nodeName: 'n', dataDir: '', nodeIp: '', reserved };
  expect(nodeAllocatable(config, { cpu: '2', memory: '4Gi' })).toMatchObject({ cpu: '1700m', memory: '2972Mi' });
});

it.each([
  ['gpu=1', 'has "gpu=1"'],
  ['memory=-1', 'has "memory=-1"'],
  ['memory=10%', 'has "memory=10%"'],
  ['cpu', 'has "cpu"'],
  ['memory=4Gi', 'leave no memory for pods: this machine has 4096Mi'],
])('rejects %s', (text, problem) => expect(() => read({ KUBE_RESERVED: text })).toThrow(problem));

// The limit of processes is computed from /proc.
(process.platform === 'linux' ? it : it.skip)('sets the memory limit only when the running pods fit', async () => {
  const harness = new AgentHarness();
  const [limit, memory] = [jest.fn(), { usedBytes: 2 ** 50, limitBytes: Infinity }];
  Object.assign(harness.runtime, { allocatableCgroup: { limit, memory: async () => memory } });
  await harness.start({ reserved: read({}, 'worker') });
  expect(limit.mock.calls).toEqual([[{ cpuShares: expect.any(Number), pids: expect.any(Number) }]]);
  memory.usedBytes = 0;
  await harness.run(60_000);
  await harness.stop();
  expect(limit).toHaveBeenLastCalledWith(expect.objectContaining({ memoryBytes: expect.any(Number) }));
});
