import { FakeClock } from '#testing';
import { RefusedWrites } from './refused-writes';

const lease = { method: 'PATCH', path: '/leases/a?fieldManager=x' } as const;
const denied = { message: 'the webhook denied it' };

it('lists a refused write until the API accepts it', () => {
  const writes = new RefusedWrites(new FakeClock());
  writes.responded('dns', lease, 500, denied);
  writes.responded('dns', { ...lease, method: 'GET' }, 200, {});
  expect(writes.list()).toEqual(['dns: PATCH /leases/a: the webhook denied it']);
  writes.responded('dns', lease, 200, {});
  expect(writes.list()).toEqual([]);
});

it('ignores conflicts and events, and forgets writes that are not retried', async () => {
  const clock = new FakeClock();
  const writes = new RefusedWrites(clock);
  writes.responded('dns', lease, 409, denied);
  writes.responded('dns', { method: 'POST', path: '/api/v1/namespaces/a/events' }, 500, denied);
  expect(writes.list()).toEqual([]);
  writes.responded('dns', lease, 500, denied);
  expect(writes.list()).toHaveLength(1);
  await clock.advance(60_000);
  expect(writes.list()).toEqual([]);
});

it('leaves out the failures of an outage, but not a write that keeps failing while others are accepted', () => {
  const writes = new RefusedWrites(new FakeClock());
  const timedOut = { message: 'etcdserver: request timed out' };
  const acceptAnother = () => writes.responded('scheduler', { method: 'PUT', path: '/leases/b' }, 200, {});
  writes.responded('dns', lease, 500, timedOut);
  writes.failed('dns', lease, 'timed out');
  writes.responded('nodes', lease, 403, { message: 'exceeded quota' });
  expect(writes.list()).toEqual(['nodes: PATCH /leases/a: exceeded quota']);
  acceptAnother();
  writes.failed('dns', lease, 'timed out');
  expect(writes.list()).toContain('dns: PATCH /leases/a: timed out');
});
