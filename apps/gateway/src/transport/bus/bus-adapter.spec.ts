import { apiSubject, createInProcessBus } from '#bus';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { serveBus } from './bus-adapter';

test.each([[null], [[]], ['GET /'], [7]])('answers %j with a bad request, and keeps serving', async (payload) => {
  const clock = new FakeClock();
  const bus = createInProcessBus({ clock, random: () => 0, logger: silentLogger() });
  const finished: number[] = [];
  const service = await serveBus(bus, {
    api: { handle: () => Promise.resolve({ type: 'bytes', status: 200, body: Buffer.from('{}') }) },
    audit: {},
    metrics: { begin: () => (_request: unknown, status: number) => finished.push(status) },
    feed: { revision: 0, waitFor: () => Promise.resolve() },
    groupsOf: () => [],
  } as never);
  const subject = apiSubject('component', 'user');
  for (let i = 0; i < 2; i++) {
    expect(await bus.request(subject, payload as never, { deadlineMs: 1000 })).toMatchObject({ status: 400 });
  }
  expect(finished).toEqual([400, 400]);
  await service.drain(clock, 1000);
  await bus.close();
});
