import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../processes/store/connect';
import { parseProblems } from '../tools/advice';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';

/** Process IDs of the running child processes. */
function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
}

function isAlive(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    // There is no such process.
    return false;
  }
}

/** Tests `nestor up --ha` with simulated pods. */
describe('a cluster with three store members', () => {
  const cluster = new NestorCluster({ runtime: 'fake', ha: true });
  const members = (): number[] => childrenOf(cluster.pid);
  const kubectl = (command: string): Promise<string> => cluster.kubectl(...command.split(' '));
  const count = async (): Promise<string> =>
    kubectl('get deployment web -o jsonpath={.spec.replicas}/{.status.readyReplicas}');

  beforeAll(() => cluster.up());
  afterAll(async () => {
    await cluster.purge();
    rmSync(cluster.home, { recursive: true, force: true });
  });

  it('nestor store status prints three members with one leader', async () => {
    expect(members()).toHaveLength(3);
    const status = await eventually(async () => {
      const { stdout } = await cluster.nestor('store', 'status');
      expect(stdout.match(/B +true +false /g) ?? []).toHaveLength(1);
      return stdout;
    });
    expect(status.match(/^https:\/\/127\.0\.0\.1:\d+ .* 3\.6\.0 /gm) ?? []).toHaveLength(3);
  });

  it('stays available when any member is killed, and restarts it', async () => {
    await kubectl('create deployment web --image=web:1 --replicas=2');
    for (const [round, victim] of members().entries()) {
      process.kill(victim, 'SIGKILL');
      await eventually(() => kubectl(`scale deployment web --replicas=${round + 3}`), 30_000);
      await eventually(async () => expect(await count()).toBe(`${round + 3}/${round + 3}`), 60_000);
      await eventually(() => {
        expect(members()).toHaveLength(3);
        expect(members()).not.toContain(victim);
      }, 30_000);
    }
  });

  it("the store rejects clients with other certificates of the cluster's CA", async () => {
    const pki = (file: string): string => readFileSync(join(cluster.home, 'pki', file), 'utf8');
    const ports = JSON.parse(readFileSync(join(cluster.home, 'store-members.json'), 'utf8')) as {
      clientPort: number;
    }[];
    const endpoints = ports.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
    const as = (name: string, requestTimeoutMs: number) =>
      connect(endpoints, {
        tls: { caPem: pki('ca.crt'), certificatePem: pki(`${name}.crt`), keyPem: pki(`${name}.key`) },
        requestTimeoutMs,
      });
    const own = await as('store-client', 20_000);
    expect((await own.range({ key: '/', rangeEnd: '0', countOnly: true })).count).toBeGreaterThan(100);
    await own.close();
    const node = await as('node', 1_500);
    await expect(node.range({ key: '/', rangeEnd: '0' })).rejects.toMatchObject({ code: 'unavailable' });
    await node.close();
  });

  it('reports a member that hangs, replaces it at a restart, and keeps three members without --ha', async () => {
    const before = members();
    process.kill(before[0]!, 'SIGSTOP');
    await eventually(async () => {
      const { stdout } = await cluster.nestor('status', '--output', 'json');
      expect(parseProblems(stdout)).toMatchObject([{ id: 'local-store-member-down' }]);
    }, 60_000);
    await cluster.nestor('down');
    expect(before.filter(isAlive)).toEqual([]);
    await cluster.nestor('up', '--detach', '--port', '0', '--runtime', 'fake');
    expect(members()).toHaveLength(3);
    expect(await count()).toMatch(/^5\//);
  });

  it('members exit when Nestor is killed', async () => {
    const before = members();
    process.kill(cluster.pid, 'SIGKILL');
    await eventually(() => expect(before.filter(isAlive)).toEqual([]), 30_000);
    await cluster.up();
  });
});

it('rejects --ha for a cluster that was created without it', async () => {
  const cluster = new NestorCluster({ runtime: 'fake' });
  try {
    await cluster.up();
    await cluster.nestor('down');
    await expect(cluster.nestor('up', '--ha', '--runtime', 'fake', '--port', '0')).rejects.toMatchObject({
      stderr: expect.stringContaining('was created without --ha') as unknown,
    });
  } finally {
    await cluster.purge();
    rmSync(cluster.home, { recursive: true, force: true });
  }
});
