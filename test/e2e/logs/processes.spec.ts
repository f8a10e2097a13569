/** @needs root nats postgres */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '#machinery';
import { LocalServer } from '#postgres';
import { silentLogger } from '#telemetry';
import { ProcessCluster } from '../../processes/cluster/process-cluster';
import { eventually } from '../../tools/eventually';
import { freePorts } from '../../tools/free-ports';
import { openControlPlane, SHOWS_WITHIN_MS } from '../dashboard/control-plane-api';

const run = promisify(execFile);
const nestor = join(__dirname, '../../../bin/nestor');

describe('logs and the dashboard in a cluster of processes', () => {
  let cluster: ProcessCluster;
  let postgres: LocalServer;
  let dashboardPort = 0;

  beforeAll(async () => {
    const directory = join('/tmp', `nestor-logs-postgres-${process.pid}`);
    postgres = new LocalServer({ directory, clock: systemClock, logger: silentLogger() });
    const { username } = await postgres.address();
    const DATABASE_URL = `postgres://${username}@localhost/postgres?host=${directory}/socket`;
    const one = { gateway: 1, scheduler: 1, 'deployment-controller': 0, 'replicaset-controller': 0, dns: 0 };
    const rest = { 'resource-controller': 1, 'node-controller': 1, 'service-controller': 1, logs: 1, dashboard: 1 };
    [dashboardPort = 0] = await freePorts(1);
    const env = { logs: { DATABASE_URL }, dashboard: { DATABASE_URL, LISTEN_ADDRESS: `127.0.0.1:${dashboardPort}` } };
    cluster = await ProcessCluster.start({ agents: 2, replicas: { ...one, ...rest }, env });
    // Pods need it.
    await eventually(() => cluster.kubectl('get', 'serviceaccount', 'default'), 60_000);
  });
  afterAll(async () => {
    await cluster?.stop();
    await postgres?.stop();
    await run('rm', ['-r', join('/tmp', `nestor-logs-postgres-${process.pid}`)]);
  });

  const search = async (query: string): Promise<string[]> => {
    const kubeconfig = join(cluster.directory, 'kubeconfig-0');
    const { stdout } = await run(process.execPath, [nestor, 'logs', query, '--kubeconfig', kubeconfig]);
    return stdout.split('\n').slice(0, -1).sort();
  };
  const start = async (name: string, node: string): Promise<void> => {
    const overrides = JSON.stringify({ spec: { nodeName: node } });
    const annotation = `nestor.dev/fake-output=hello from ${name}`;
    await cluster.kubectl('run', name, '--image=web:1', `--annotations=${annotation}`, '--overrides', overrides);
  };

  it('finds the lines of all nodes, also after the service was killed', async () => {
    await start('a', 'node-0');
    await start('b', 'node-1');
    const [a, b, c] = ['a', 'b', 'c'].map((name) => `${name} ${name} hello from ${name}`);
    await eventually(async () => expect(await search('hello')).toEqual([a, b]), 60_000);
    await cluster.kill('logs-0');
    await start('c', 'node-1');
    await cluster.restart('logs-0');
    await eventually(async () => expect(await search('hello')).toEqual([a, b, c]), 60_000);
  });

  // ../dashboard/control-plane.long.ts has the other faults, with replicas and a browser.
  it('shows a paused controller and a killed node agent on the page of the control plane', async () => {
    const read = await openControlPlane(cluster, dashboardPort);
    const readServices = async () => Object.fromEntries((await read()).services.map((one) => [one.name, one]));
    const working = { health: 'working' };
    await eventually(async () => {
      const leader = { ...working, isLeading: true, queued: 0, lag: 0, received: expect.any(Number) as number };
      const services = { scheduler: { replicas: [leader] }, store: working, gateway: working, broker: working };
      expect(await readServices()).toMatchObject({ ...services, 'node-agent': working });
    }, 30_000);
    cluster.pause('scheduler-0');
    await cluster.kill('node-agent-1');
    await eventually(async () => {
      const agents = { health: 'degraded', replicas: [working, { name: 'node-1', health: 'down' }] };
      const services = { scheduler: { health: 'down' }, 'node-agent': agents, 'node-controller': working };
      expect(await readServices()).toMatchObject(services);
    }, SHOWS_WITHIN_MS);
  });
});
