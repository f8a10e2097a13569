import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { electedComponents } from '../../apps/components';
import { eventually } from '../tools/eventually';
import { freePorts } from '../tools/free-ports';
import { NestorCluster } from '../tools/nestor';
import { describeWith } from '../tools/requirements';
import { ManagedProcess } from './managed-process';

const nestor = [process.execPath, join(__dirname, '../../bin/nestor')] as const;

describeWith(['nats'], 'nestor run', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-run-'));
  const pki = join(directory, 'pki');
  const admin = new NestorCluster({ home: join(pki, 'admin') });
  const processes: ManagedProcess[] = [];

  afterAll(async () => {
    for (const one of processes.reverse()) await one.stop();
    rmSync(directory, { recursive: true });
  });

  it('runs a whole cluster on NATS in one process, each component with its own identity', async () => {
    const [nats, store, api, health] = await freePorts(4);
    const server = `https://127.0.0.1:${api}`;
    const init = ['--directory', pki, '--node', 'box', '--server', server, '--nats-port', String(nats)];
    execFileSync(nestor[0], [nestor[1], 'pki', 'init', ...init]);
    const broker = new ManagedProcess({
      name: 'nats',
      command: ['nats-server', '-c', join(pki, 'nats/nats.conf')],
      env: {},
      logFile: join(directory, 'nats.log'),
    });
    const all = new ManagedProcess({
      name: 'all',
      command: [...nestor, 'run', 'node-agent', 'controllers', 'gateway', 'store', '--pki', pki],
      env: {
        HEALTH_ADDRESS: `127.0.0.1:${health}`,
        NATS_URL: `tls://127.0.0.1:${nats}`,
        API_SERVERS: server,
        STORE_DATA_DIR: join(directory, 'store'),
        STORE_ENDPOINTS: `https://127.0.0.1:${store}`,
        STORE__LISTEN_ADDRESS: `127.0.0.1:${store}`,
        GATEWAY__LISTEN_ADDRESS: `0.0.0.0:${api}`,
        NODE_AGENT__LISTEN_ADDRESS: '0.0.0.0:0',
        NODE_NAME: 'box',
        RUNTIME: 'fake',
        DATA_DIR: join(directory, 'node'),
      },
      logFile: join(directory, 'all.log'),
      health: `http://127.0.0.1:${health}`,
    });
    processes.push(broker, all);
    broker.start();
    all.start();
    await all.ready(90_000);

    await admin.kubectl('create', 'deployment', 'web', '--image=nginx');
    await admin.kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
    const names = electedComponents().map(({ name }) => name);
    await eventually(async () => {
      const leases = await admin.kubectl(
        'get',
        'leases',
        '-n',
        'kube-system',
        '-o',
        'jsonpath={.items[*].metadata.name}',
      );
      expect(leases.split(' ')).toEqual(expect.arrayContaining(names));
    });
    expect((await all.get('/metrics/scheduler')).text).toContain('scheduler_schedule_attempts_total');
    expect((await all.get('/readyz?verbose')).text).toContain('[+]job-controller-informer-sync ok');
    expect(await all.stop()).toBe(0);
  });
});
