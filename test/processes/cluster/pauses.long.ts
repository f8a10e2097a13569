/** @needs nats */
import { setTimeout as wait } from 'node:timers/promises';
import { resources } from '#api';
import { type ClosableObjectClient } from '#client';
import { seededRandom } from '#testing';
import { eventually } from '../../tools/eventually';
import { seed } from '../../tools/run-settings';
import { informersAgree } from './agreement';
import { ClusterLoad, deploymentOf, type LoadReport } from './load';
import { ProcessCluster } from './process-cluster';
import { isWhole } from './wholeness';

/** Longer than the leases of leaders and of the event publisher, but shorter than the grace period of nodes. */
const PAUSE_MS = 20_000;
/** The load continues after a pause until it has made this many writes, so that their number does not depend on the machine's speed. */
const MIN_WRITES = 30;

/** Processes that are paused together. Each has another replica, or is not needed in the meantime. `leader:` is the current leader of an app. */
const groups: readonly (readonly string[])[] = [
  ['gateway-0', 'leader:scheduler', 'leader:deployment-controller', 'leader:service-controller', 'node-agent-0'],
  [
    'gateway-1',
    'leader:replicaset-controller',
    'leader:resource-controller',
    'leader:node-controller',
    'node-agent-1',
    'dns',
  ],
  ['nats'],
];
describe('a cluster of which processes stand still for a while', () => {
  jest.setTimeout(240_000);
  const deployments = ['a', 'b', 'c'];
  const written: string[] = [];
  const random = seededRandom(seed);
  let cluster: ProcessCluster;
  /** A client of the load balancer with a short time limit for each request. */
  let api: ClosableObjectClient;

  const nameOf = async (member: string): Promise<string> =>
    member.startsWith('leader:') ? cluster.leaderOf(member.slice('leader:'.length)) : member;

  /** Pauses processes under load. The report counts only the successes during the pause, but all failures and writes. */
  const pause = async (names: readonly string[]): Promise<LoadReport> => {
    const load = new ClusterLoad(api, deployments, random, `written-${written.length}`);
    for (const name of names) cluster.pause(name);
    // The duration of the pause is part of the test.
    await wait(PAUSE_MS);
    for (const name of names) cluster.cont(name);
    const { report } = load;
    const { succeeded, retried } = report;
    await eventually(() => expect(report.written.length).toBeGreaterThanOrEqual(MIN_WRITES), 60_000).finally(() =>
      load.stop(),
    );
    written.push(...report.written);
    return { ...report, succeeded, retried };
  };
  const settles = async (what: string, { succeeded, retried, failures }: LoadReport): Promise<void> => {
    const started = Date.now();
    await isWhole(cluster, api);
    const seconds = ((Date.now() - started) / 1000).toFixed(1);
    process.stdout.write(
      `${what}: ${succeeded} requests succeeded, ${retried} after retries, ${failures.length} failed; whole after ${seconds} s\n`,
    );
  };

  beforeAll(async () => {
    cluster = await ProcessCluster.start({ loadBalancer: true });
    api = cluster.client(cluster.balancer, { deadlineMs: 2_000 });
    for (const name of deployments) await api.create(resources.deployments, deploymentOf(name, 3));
    await isWhole(cluster, api);
  });
  afterAll(async () => {
    await api?.close();
    await cluster?.stop();
  });

  it.each(groups.map((group) => [group.join(', '), group] as const))(
    'responds to clients that retry, and converges afterwards, while these are paused: %s',
    async (what, group) => {
      const report = await pause(await Promise.all(group.map(nameOf)));
      expect(report.failures).toEqual([]);
      expect(report.succeeded).toBeGreaterThan(20);
      await settles(what, report);
    },
  );

  it('returns 503 while the store is paused, and loses no acknowledged write', async () => {
    const gateway = cluster.client(cluster.servers[0], { deadlineMs: 15_000 });
    const paused = pause(['store']);
    const key = { namespace: 'default', name: 'a' };
    const asked = gateway.get(resources.deployments, key);
    await expect(asked).rejects.toMatchObject({
      code: 503,
      reason: 'ServiceUnavailable',
      // The second message: the gateway has noticed the silent connection first.
      message: expect.stringMatching(/^the store did not respond in time|^no connection to the store/),
    });
    await gateway.close();
    const report = await paused;
    // The last attempt may succeed, but too late.
    for (const failure of report.failures) expect(failure).toMatch(/: (500|503|504|took) /);
    await settles('store', report);
  });

  it('has all acknowledged writes', async () => {
    const { items } = await api.list(resources.configMaps, { namespace: 'default' });
    const names = new Set(items.map(({ metadata }) => metadata?.name));
    expect(written.filter((name) => !names.has(name))).toEqual([]);
    expect(written.length).toBeGreaterThan(100);
  });

  it('has informers that agree with the API, object by object', async () => {
    expect(await informersAgree(cluster, api)).toBeGreaterThan(30);
    await eventually(() => cluster.ready());
  });
});
