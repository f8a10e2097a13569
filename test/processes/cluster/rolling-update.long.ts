/** @needs any-runtime nats */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { resources } from '#api';
import { type ClosableObjectClient } from '#client';
import { hostAddresses } from '#process';
import { eventually } from '../../tools/eventually';
import { podRuntime } from '../../tools/run-settings';
import { Traffic } from '../../tools/traffic';
import { electedApps, ProcessCluster } from './process-cluster';
import { isWhole } from './wholeness';

/** Short, so that another replica replaces a killed leader within seconds. */
const election = { LEASE_DURATION: '4s', RENEW_DEADLINE: '3s', RETRY_PERIOD: '500ms' };
const key = { namespace: 'default', name: 'hello' };
const example = join(__dirname, '../../../examples/hello/hello.yaml');

/**
 * Processes that are killed during an update: the first when one pod is new, the second when two are. `leader:` is the current leader of an app.
 * Both agents are killed together. If only the one that manages service rules were killed, pods of the other could terminate without the rules being
 * updated; on separate machines that cannot happen. The number is the time in seconds for which terminating pods still accept requests.
 */
const victims = [
  // The next update replaces these pods. They must accept requests until both killed agents have started again.
  ['leader:scheduler leader:replicaset-controller', 'gateway-0', 20],
  // These must do so until another replica has replaced the killed service controller.
  ['leader:deployment-controller', 'node-agent-0 node-agent-1', 20],
  ['leader:service-controller', 'gateway-1', 10],
] as const;

describe('a rolling update by many processes', () => {
  jest.setTimeout(240_000);
  let cluster: ProcessCluster;
  let api: ClosableObjectClient;
  let traffic: Traffic | undefined;
  let version = 0;

  /** Starts the next update. Terminating pods still get requests until all nodes have updated their service rules. */
  const update = async (seconds: number): Promise<void> => {
    const env = [{ name: 'GREETING', value: `Version ${++version}`, valueFrom: null }];
    const lifecycle = { preStop: { sleep: { seconds } } };
    const template = { spec: { containers: [{ name: 'web', env, lifecycle }] } };
    await eventually(() => api.patch(resources.deployments, key, 'strategic', { spec: { template } }));
  };
  const reaches = (count: number): Promise<void> =>
    eventually(async () => {
      const { status } = await api.get(resources.deployments, key);
      const { updatedReplicas = 0, replicas = 0 } = status ?? {};
      expect(updatedReplicas).toBeGreaterThanOrEqual(count);
      // An old pod still exists: the update is not complete.
      expect(replicas).toBeGreaterThan(updatedReplicas);
    });
  const kill = async (victim: string): Promise<void> => {
    const nameOf = async (one: string): Promise<string> =>
      one.startsWith('leader:') ? cluster.leaderOf(one.slice('leader:'.length)) : one;
    const names = await Promise.all(victim.split(' ').map(nameOf));
    await Promise.all(names.map((name) => cluster.kill(name)));
    for (const name of names) cluster.get(name).start();
  };
  const ends = async (what: string): Promise<void> => {
    const started = Date.now();
    await isWhole(cluster, api);
    const { responses = [], failures = [] } = traffic?.take() ?? {};
    process.stdout.write(
      `${what}: ${responses.length} responses, ${failures.length} failures; whole ${Date.now() - started} ms later\n`,
    );
    expect(failures).toEqual([]);
    expect(responses.at(-1)).toContain(`Version ${version}`);
  };

  beforeAll(async () => {
    cluster = await ProcessCluster.start({
      runtime: podRuntime,
      loadBalancer: true,
      replicas: { dns: 0, 'resource-controller': 1, 'node-controller': 1 },
      env: {
        ...Object.fromEntries(electedApps.map((app) => [app, election])),
        // Only one of the agents on this machine manages the service rules.
        'node-agent-1': { SERVICE_PROXY: 'false' },
      },
    });
    api = cluster.client(cluster.balancer, { deadlineMs: 5_000 });
    // Not a fixed node port, which another suite may use.
    const manifest = readFileSync(example, 'utf8')
      .replace(/^ *nodePort: .*$/m, '')
      .replace(/^( *)readinessProbe:/m, '$1lifecycle: { preStop: { sleep: { seconds: 10 } } }\n$&');
    const file = join(cluster.directory, 'hello.yaml');
    writeFileSync(file, manifest);
    await cluster.kubectl('apply', '-f', file);
    await isWhole(cluster, api);
    const service = await api.get(resources.services, key);
    const url = `http://${hostAddresses()[0]}:${service.spec?.ports?.[0]?.nodePort}`;
    await eventually(async () => expect((await fetch(url)).ok).toBe(true));
    traffic = new Traffic(url);
  });
  afterAll(async () => {
    await traffic?.stop();
    await api?.close();
    await cluster?.stop();
  });

  it('fails no request', async () => {
    await update(10);
    await ends('undisturbed');
  });

  it.each(victims)(
    'completes without duplicate pods or failed requests when %s and %s are killed',
    async (first, second, seconds) => {
      await update(seconds);
      await reaches(1);
      await kill(first);
      await reaches(2);
      await kill(second);
      await ends(`${first}, ${second}`);
      await cluster.ready();
    },
  );
});
