import { createInProcessBus } from '#bus';
import { type UsageReport, usageSubject } from '#bus/usage';
import { createFakeRuntime } from '#runtime';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { AgentHarness } from '../testing/agent-harness';
import { UsageReporter } from './usage-reporter';

const second = 1000;

function setUp() {
  const clock = new FakeClock();
  const bus = createInProcessBus({ clock, random: () => 0 });
  const reports: { readonly at: number; readonly report: UsageReport }[] = [];
  bus.subscribe(usageSubject(), ({ payload }) => {
    reports.push({ at: clock.monotonic(), report: payload as UsageReport });
  });
  const logger = silentLogger();
  const reporterOf = (nodeName: string, random: () => number) => {
    const runtime = createFakeRuntime({ clock, random: () => 0 });
    return {
      runtime,
      reporter: new UsageReporter({ nodeName, usesHostFilesystem: false }, runtime, bus, clock, random, logger),
    };
  };
  return { clock, bus, reports, reporterOf };
}

test('nodes of one process report every 15 s, at different moments', async () => {
  const { clock, bus, reports, reporterOf } = setUp();
  const nodes = [0, 0.5].map((random, index) => reporterOf(`n${index}`, () => random).reporter);
  const start = clock.monotonic();
  for (const node of nodes) node.onApplicationBootstrap();
  await clock.advance(29 * second);
  expect(reports.map(({ at, report }) => [report.node, at - start])).toEqual([
    ['n0', 0],
    ['n1', 7500],
    ['n0', 15_000],
    ['n1', 22_500],
  ]);
  await Promise.all(nodes.map((node) => node.onModuleDestroy()));
  await bus.close();
  expect(clock.pending).toBe(0);
});

test('a machine reports at multiples of 15 s on the wall clock, and its traffic in one of four reports', async () => {
  const { clock, bus, reports } = setUp();
  const runtime = createFakeRuntime({ clock, random: () => 0 });
  const config = { nodeName: 'n1', usesHostFilesystem: true };
  const reporter = new UsageReporter(config, runtime, bus, clock, () => 0, silentLogger());
  await clock.advance(4 * second);
  reporter.onApplicationBootstrap();
  for (let count = 1; count <= 5; count++) {
    await clock.advance(count === 1 ? 11 * second : 15 * second);
    // The machine's interfaces are read from files.
    while (reports.length < count) await settle();
    await settle();
  }
  expect(reports.map(({ report }) => report.traffic !== undefined)).toEqual([true, false, false, false, true]);
  expect(reports.map(({ report }) => report.machine.time % 15_000)).toEqual([0, 0, 0, 0, 0]);
  await reporter.onModuleDestroy();
  await bus.close();
});

test('reports resume when the engine responds again', async () => {
  const { clock, bus, reports, reporterOf } = setUp();
  const { runtime, reporter } = reporterOf('n1', () => 0);
  runtime.setAvailable(false);
  reporter.onApplicationBootstrap();
  await clock.advance(20 * second);
  expect(reports).toEqual([]);
  runtime.setAvailable(true);
  await clock.advance(15 * second);
  expect(reports).toHaveLength(1);
  await reporter.onModuleDestroy();
  await bus.close();
});

test('an agent reports its machine and containers', async () => {
  const harness = await new AgentHarness().start();
  const reports: unknown[] = [];
  harness.bus.subscribe(usageSubject('n1'), ({ payload }) => void reports.push(payload));
  const stats = { timestamp: 40, startedAt: 10, cpuNanoseconds: 5, memoryWorkingSetBytes: 6 };
  const pod = { namespace: 'default', name: 'web', uid: 'u1', attempt: 0 };
  const memory = { memoryUsageBytes: 8, memoryRssBytes: 4 };
  harness.runtime.usage = [{ ...stats, ...memory, containerId: 'c1', pod, name: 'main' }];
  await harness.run(15 * second);
  const usage = { time: 40, startTime: 10, cpuNanoseconds: 5, workingSetBytes: 6 };
  expect(reports).toEqual([
    {
      node: 'n1',
      machine: { time: expect.any(Number), startTime: 0, cpuNanoseconds: 7e9, workingSetBytes: 500 },
      containers: [{ namespace: 'default', pod: 'web', podUid: 'u1', container: 'main', ...usage }],
    },
  ]);
  await harness.stop();
});
