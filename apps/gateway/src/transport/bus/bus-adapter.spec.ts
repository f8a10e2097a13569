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

test('queues long Leases and replays, refuses them before their callers give up, and serves short Leases at once', async () => {
  const clock = new FakeClock();
  const bus = createInProcessBus({ clock, random: () => 0, logger: silentLogger() });
  const service = await serveBus(bus, {
    api: { handle: () => delay(clock, 400).then(() => ({ type: 'object', status: 200, object: {} })) },
    clock,
    audit: {},
    metrics: { begin: () => () => undefined },
    groupsOf: () => ['system:nodes'],
  } as never);
  const statuses = new Map<number, number>();
  const send = async (node: number, call: object): Promise<void> => {
    const subject = apiSubject(`system:node:${node}`);
    const reply = await bus.request(subject, { userAgent: 'test', ...call }, { deadlineMs: 10_000 });
    statuses.set(node, (reply as { status: number }).status);
  };
  const renew = (node: number, leaseDurationSeconds: number): Promise<void> => {
    const path = `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${node}`;
    return send(node, { method: 'PUT', path, body: { spec: { leaseDurationSeconds } } });
  };
  const serveRound = async (): Promise<void> => {
    // Requests start in batches, at the end of a turn of the event loop.
    for (let turn = 0; turn < 5; turn++) await setImmediate();
    await clock.advance(400);
  };
  const requests = [...Array.from({ length: 500 }, (_, node) => renew(node, 150)), renew(500, 10)];
  await serveRound();
  expect([statuses.size, statuses.get(500)]).toEqual([17, 200]);

  for (let node = 501; node < 600; node++)
    requests.push(send(node, { method: 'GET', path: '/api/v1/pods?watch=true' }));
  for (let round = 0; round < 15; round++) await serveRound();
  await Promise.all(requests);
  expect([200, 499, 599].map((node) => statuses.get(node))).toEqual([200, 503, 429]);

  // One node that floods the queue delays the renewal of another node by one round at most.
  const flood = [...Array.from({ length: 100 }, () => renew(0, 150)), renew(600, 150)];
  for (let round = 0; round < 2; round++) await serveRound();
  expect(statuses.get(600)).toBe(200);
  for (let round = 0; round < 6; round++) await serveRound();
  await Promise.all(flood);
  await service.drain(clock, 1000);
  await bus.close();
});
