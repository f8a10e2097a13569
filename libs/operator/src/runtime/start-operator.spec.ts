import { type Type } from '@nestjs/common';
import { resources } from '#api';
import { type Connection, type RawCall, type Reply, TransportError } from '#client';
import { InjectRegistry, Reconciler } from '#controller';
import { forbidden, notFound } from '#machinery';
import { createLogger, type Registry } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { z } from 'zod';
import { KubeClient } from '../kube-client';
import { Operator } from '../operator';
import { defineResource, type Stored } from '../resources/define-resource';
import { startOperator } from './start-operator';
import { type StartOptions } from './start-options';

const Site = defineResource({ group: 'example.com', version: 'v1', kind: 'Site', spec: z.object({}) });
const site = { metadata: { namespace: 'a', name: 'shop', uid: '1', resourceVersion: '1' }, spec: {} };

let beforeWrite: Promise<void>;
beforeEach(() => void (beforeWrite = Promise.resolve()));

@Reconciler({ for: Site })
class SiteReconciler {
  constructor(private readonly client: KubeClient) {}

  async reconcile(owner: Stored<typeof Site>): Promise<void> {
    await beforeWrite;
    await this.client.apply(resources.configMaps, { metadata: { name: 'page' } }, { owner });
  }
}

@Operator({ name: 'sites', providers: [SiteReconciler] })
class Sites {}

/** An API with one Site, whose watches stay silent. @param intercept may respond in its place */
async function start(
  intercept: (call: RawCall) => Reply | Promise<Reply> | undefined,
  options: StartOptions = {},
  module: Type<unknown> = Sites,
) {
  const clock = new FakeClock();
  const calls: RawCall[] = [];
  const log: string[] = [];
  const respond = ({ method, path, body }: RawCall): Reply => {
    if (method !== 'GET') return { status: 200, body: body as Reply['body'] };
    if (path.includes('/leases/'))
      return { status: 404, body: notFound({ group: '', resource: 'leases' }, '').status as never };
    return { status: 200, body: { metadata: { resourceVersion: '1' }, items: [site] } };
  };
  const connection: Connection = {
    call: async (call) => {
      calls.push(call);
      return intercept(call) ?? respond(call);
    },
    watch: () => Promise.resolve({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) }),
    close: () => Promise.resolve(),
  };
  const logger = createLogger('test', { level: 'warn', destination: { write: (line) => void log.push(line) } });
  const operator = await startOperator(module, { connection, clock, logger, random: () => 0.5, ...options });
  await settle();
  const writes = () => calls.filter(({ path }) => path.includes('/configmaps/'));
  return { operator, clock, calls, writes, logged: (text: string) => log.filter((line) => line.includes(text)) };
}

test('is idle when its work is done, and leaves no timer when it stops', async () => {
  let proceed!: () => void;
  beforeWrite = new Promise((resolve) => (proceed = resolve));
  const { operator, clock, writes } = await start(() => undefined);
  expect(operator.isIdle()).toBe(false);
  proceed();
  await settle();
  expect(operator.isIdle()).toBe(true);
  expect(writes()).toMatchObject([
    { body: { metadata: { namespace: 'a', ownerReferences: [{ kind: 'Site', uid: '1' }] } } },
  ]);
  await operator.stop();
  expect(clock.pending).toBe(0);
});

test("takes over a user's object only with adopt", async () => {
  @Reconciler({ for: Site, owns: [resources.configMaps] })
  class Owning {
    reconcile(): Promise<void> {
      return Promise.resolve();
    }
  }
  @Operator({ name: 'owning', providers: [Owning] })
  class OwningSites {}

  const items = [{ metadata: { namespace: 'a', name: 'page', uid: '2', resourceVersion: '1' } }];
  const list = { status: 200, body: { metadata: { resourceVersion: '1' }, items } };
  const { operator, writes } = await start(
    ({ path }) => (/configmaps(\?|$)/.test(path) ? list : undefined),
    {},
    OwningSites,
  );
  const owner = { apiVersion: 'example.com/v1', kind: 'Site', ...site };
  const apply = (adopt: boolean) =>
    operator.get(KubeClient).apply(resources.configMaps, { metadata: { name: 'page' } }, { owner, adopt });
  await expect(apply(false)).rejects.toThrow('the ConfigMap page exists, and does not belong to the Site shop');
  expect(writes()).toEqual([]);
  await apply(true);
  expect(writes()).toHaveLength(1);
  await operator.stop();
});

test('can be killed during a request, without the clock and without releasing its Lease', async () => {
  const hang = ({ method }: RawCall) => (method === 'PATCH' ? new Promise<Reply>(() => undefined) : undefined);
  const { operator, clock, calls } = await start(hang, { leaderElection: true });
  const sent = calls.length;
  await operator.kill();
  await settle();
  expect([calls.length, clock.pending]).toEqual([sent, 0]);
});

test('backs off while the API is down, says so, and recovers', async () => {
  let isDown = true;
  const { operator, clock, calls, writes, logged } = await start(() => {
    if (isDown) throw new TransportError('connect ECONNREFUSED 127.0.0.1:6443', true);
    return undefined;
  });
  await clock.advance(300_000);
  expect(calls.length).toBeLessThan(120);
  expect(logged('the API does not respond').length).toBeLessThanOrEqual(5);
  expect(operator.problems()).toEqual(['cannot list sites.example.com: connect ECONNREFUSED 127.0.0.1:6443']);
  isDown = false;
  await clock.advance(30_000);
  expect([operator.problems(), writes().length]).toEqual([[], 1]);
});

test('names a missing permission, and backs off', async () => {
  const { status } = forbidden(
    { group: '', resource: 'configmaps' },
    'page',
    'User "sites" cannot patch resource "configmaps"',
  );
  const { clock, writes, logged } = await start(({ method }) =>
    method === 'PATCH' ? { status: 403, body: status as never } : undefined,
  );
  await clock.advance(50_000);
  expect(writes().length).toBeLessThan(16);
  expect(logged('missing permission')).toEqual([
    expect.stringMatching(/cannot patch resource .*configmaps.*@Permissions/),
  ]);
});

test('warns when an object stays missing', async () => {
  const { status } = notFound({ group: '', resource: 'namespaces' }, 'a');
  const { clock, logged } = await start(({ method }) =>
    method === 'PATCH' ? { status: 404, body: status as never } : undefined,
  );
  await clock.advance(1000);
  expect(logged('reconciling failed')).toEqual([]);
  await clock.advance(1500);
  expect(logged('reconciling failed')).toEqual([expect.stringContaining('not found')]);
});

test('writes nothing after it has lost its Lease', async () => {
  let proceed!: () => void;
  beforeWrite = new Promise((resolve) => (proceed = resolve));
  let lease: Reply | undefined = undefined;
  const { operator, clock, writes, logged } = await start(
    ({ path }) => (path.includes('/leases/') ? lease : undefined),
    { leaderElection: true },
  );
  expect(operator.isLeader()).toBe(true);
  lease = { status: 200, body: { metadata: {}, spec: { holderIdentity: 'other', leaseDurationSeconds: 15 } } };
  await clock.advance(3000);
  proceed();
  await clock.advance(3000);
  expect([operator.isLeader(), writes(), logged('lost leadership').length]).toEqual([false, [], 1]);
});

test('goes on with other objects when a call hangs, and retries it only after it has returned', async () => {
  const calls: { name: string; signal: AbortSignal }[] = [];
  let release!: () => void;
  const hanging = new Promise<void>((resolve) => (release = resolve));
  @Reconciler({ for: Site, workers: 1 })
  class Hanging {
    constructor(@InjectRegistry() readonly registry: Registry) {}

    async reconcile({ metadata: { name } }: Stored<typeof Site>, signal: AbortSignal): Promise<void> {
      if (calls.push({ name, signal }) === 1) await hanging;
    }
  }
  @Operator({ name: 'hanging', providers: [Hanging] })
  class HangingSites {}

  const items = [site, { ...site, metadata: { ...site.metadata, name: 'wiki' } }];
  const list = { status: 200, body: { metadata: { resourceVersion: '1' }, items } };
  const { operator, clock, logged } = await start(() => list, {}, HangingSites);
  const seen = () => calls.map(({ name, signal }) => (signal.aborted ? `${name} aborted` : name));
  await clock.advance(11 * 60_000);
  expect([seen(), logged('timed out after 10m').length]).toEqual([['shop aborted', 'wiki'], 1]);
  expect(await operator.get(Hanging).registry.metrics()).toContain('reconcile_timeouts_total{controller="site"} 1');
  release();
  await settle();
  await clock.advance(1000);
  expect(seen()).toEqual(['shop aborted', 'wiki', 'shop']);
  await operator.stop();
  expect(seen()).toEqual(['shop aborted', 'wiki aborted', 'shop aborted']);
});
