/** @needs nats */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createNatsBus, idleSubject, type Message } from '#bus';
import { createBusKey, issueBusToken } from '#pki';
import { electedComponents } from '../../../apps/components';
import { eventually } from '../../tools/eventually';
import { freePorts } from '../../tools/free-ports';
import { NestorCluster } from '../../tools/nestor';
import { ProcessGroup } from '../../tools/process-group';

const nestor = [process.execPath, join(__dirname, '../../../bin/nestor')] as const;

/** All messages on the bus during three idle heartbeats in a row, or nine seconds. A single server renews the shared Lease of the controllers every eight. */
async function recordIdleMessages(pki: string, url: string): Promise<Message[]> {
  const read = (name: string): string => readFileSync(join(pki, 'gateway', name), 'utf8');
  const { publicKey, seed } = await createBusKey();
  const permissions = { publish: [], subscribe: ['nestor.>'] };
  const claims = { user: 'test', publicKey, permissions, expiresAt: Date.now() + 600_000 };
  const token = await issueBusToken(read('bus-account.seed').trim(), claims);
  const bus = await createNatsBus({
    servers: [url],
    name: 'test',
    identity: { user: 'test', credentials: () => ({ token, seed }), onRenewed: () => () => undefined },
    tls: () => ({ caPem: read('ca.crt'), certificatePem: read('client.crt'), keyPem: read('client.key') }),
  });
  let periods: Message[][] = [];
  bus.subscribe('nestor.>', (message) => {
    if (message.subject === 'nestor.event.core.pods') periods = [];
    if (message.subject === idleSubject) periods.push([]);
    periods.at(-1)?.push(message);
  });
  return eventually(() => {
    expect(periods.length).toBeGreaterThan(3);
    return periods.slice(0, 3).flat();
  }, 60_000).finally(() => bus.close());
}

describe('nestor run', () => {
  const group = new ProcessGroup();
  const { directory } = group;
  const pki = join(directory, 'pki');
  const admin = new NestorCluster({ home: join(pki, 'admin') });

  afterAll(() => group.stop());

  it('runs a whole cluster on NATS in one process, each component with its own identity, and is quiet when idle', async () => {
    const [nats, store, api, health] = await freePorts(4);
    const server = `https://127.0.0.1:${api}`;
    const init = ['--directory', pki, '--node', 'box', '--server', server, '--nats-port', String(nats)];
    execFileSync(nestor[0], [nestor[1], 'pki', 'init', ...init]);
    const broker = group.add({ name: 'nats', command: ['nats-server', '-c', join(pki, 'nats/nats.conf')] });
    const all = group.add({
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
        // As on a single server, where the file does not exist either.
        SERVERS_FILE: join(directory, 'servers.json'),
        SHARED_ELECTION: 'true',
        NODE_NAME: 'box',
        RUNTIME: 'fake',
        DATA_DIR: join(directory, 'node'),
      },
      health: `http://127.0.0.1:${health}`,
    });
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

    // A controller renews its own Lease once more after its last write.
    await recordIdleMessages(pki, `tls://127.0.0.1:${nats}`);
    const idle = await recordIdleMessages(pki, `tls://127.0.0.1:${nats}`);
    const payloads = idle.map(({ payload }) => payload as { method?: string; rev?: number; events?: unknown[] });
    const revisions = payloads.flatMap(({ rev }) => rev ?? []);
    expect(payloads.filter(({ events }) => events?.length === 0)).toHaveLength(6);
    // The limits allow for a second round of renewals, since a busy machine skips heartbeats.
    expect(revisions.at(-1)! - revisions[0]!).toBeLessThanOrEqual(10);
    expect(payloads.filter(({ method }) => method === 'GET').length).toBeLessThanOrEqual(24);
    expect(idle.length).toBeLessThanOrEqual(70);
    expect(await all.stop()).toBe(0);
  });
});
