import { setImmediate } from 'node:timers/promises';
import { apiSubject, createInProcessBus } from '#bus';
import { delay } from '#machinery';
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

test('refuses long Leases while 64 other nodes renew theirs, and serves short ones', async () => {
  const clock = new FakeClock();
  const bus = createInProcessBus({ clock, random: () => 0, logger: silentLogger() });
  const service = await serveBus(bus, {
    api: { handle: () => delay(clock, 1000).then(() => ({ type: 'object', status: 200, object: {} })) },
    audit: {},
    metrics: { begin: () => () => undefined },
    groupsOf: () => ['system:nodes'],
  } as never);
  const renew = async (node: number, leaseDurationSeconds: number): Promise<number> => {
    const path = `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${node}`;
    const call = { method: 'PUT', path, userAgent: 'test', body: { spec: { leaseDurationSeconds } } };
    const reply = bus.request(apiSubject(`system:node:${node}`), call, { deadlineMs: 5000 });
    return ((await reply) as { status: number }).status;
  };
  const answer = async (requests: Promise<number>[]): Promise<number[]> => {
    // Writes start in batches, at the end of a turn of the event loop.
    for (let turn = 0; turn < 5; turn++) await setImmediate();
    await clock.advance(1000);
    return Promise.all(requests);
  };
  const many = Array.from({ length: 65 }, (_, node) => renew(node, 150));
  expect((await answer([...many, renew(65, 10)])).slice(63)).toEqual([200, 503, 200]);
  const faulty = Array.from({ length: 100 }, () => renew(0, 150));
  expect((await answer([...faulty, renew(64, 150)])).at(-1)).toBe(200);
  await service.drain(clock, 1000);
  await bus.close();
});
