/** @needs any-runtime postgres */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';
import { podRuntime } from '../tools/run-settings';

const example = join(__dirname, '../../examples/postgres');
const image = 'postgres:18';

/** Inserts numbers, and prints each one whose transaction has been committed. */
const writer = `
n=0
while n=$((n + 1)); do
  if psql --quiet --command="insert into written values ($n)" 2>/dev/null; then echo $n; else sleep 0.1; fi
done`;

const writerPod = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'writer' },
  spec: {
    terminationGracePeriodSeconds: 0,
    securityContext: { runAsUser: 999 },
    containers: [
      {
        name: 'writer',
        image,
        imagePullPolicy: 'IfNotPresent',
        command: ['sh', '-c', writer],
        env: [
          { name: 'PGHOST', value: 'postgres' },
          { name: 'PGUSER', value: 'postgres' },
          { name: 'PGPASSWORD', value: 'change-me' },
          { name: 'PGCONNECT_TIMEOUT', value: '2' },
        ],
      },
    ],
  },
});

describe('examples/postgres', () => {
  const cluster = new NestorCluster();
  const kubectl = (command: string, ...more: string[]): Promise<string> =>
    cluster.kubectl(...command.split(' '), ...more);
  const query = async (sql: string): Promise<string[]> =>
    (await kubectl('exec postgres-0 -c postgres -- psql --no-align --tuples-only --command', sql))
      .split('\n')
      .filter((line) => line !== '');
  const ready = (): Promise<string> => kubectl('rollout status statefulset/postgres --timeout=120s');
  const committed = async (): Promise<string[]> =>
    (await kubectl('logs writer')).split('\n').filter((line) => line !== '');
  /** Waits until more transactions are committed than now. */
  const progress = async (): Promise<void> => {
    const before = (await committed()).length;
    await eventually(async () => expect((await committed()).length).toBeGreaterThan(before), 60_000);
  };
  let removeImage: () => void = () => undefined;

  beforeAll(async () => {
    await cluster.up();
    removeImage = await provideImage(cluster);
  });
  afterAll(async () => {
    await cluster.purge();
    removeImage();
  });

  it('starts a database and applies the migrations', async () => {
    await kubectl('apply -f', example);
    await ready();
    await kubectl('wait job/migrate --for=condition=Complete --timeout=120s');
    expect(await query('select text from notes')).toEqual(['Hello from PostgreSQL']);
  });

  it('restores a backup', async () => {
    await kubectl('create job backup-now --from=cronjob/backup');
    await kubectl('wait job/backup-now --for=condition=Complete --timeout=60s');
    await query('drop table notes');
    await kubectl('create job restore-now --from=cronjob/restore');
    await kubectl('wait job/restore-now --for=condition=Complete --timeout=60s');
    expect(await query('select text from notes')).toEqual(['Hello from PostgreSQL']);
  });

  it('loses no committed row when pod, server, agent and cluster are restarted under load', async () => {
    await query('create table written (n int)');
    await cluster.kubectlWith(writerPod, 'apply', '-f', '-');
    await kubectl('wait pod/writer --for=condition=Ready --timeout=60s');
    await progress();

    await kubectl('delete pod postgres-0');
    await ready();
    await progress();

    // Without a checkpoint, so that the server recovers from its log.
    await kubectl('exec postgres-0 -c postgres -- pg_ctl stop --mode=immediate').catch(() => undefined);
    await progress();

    process.kill(cluster.pid, 'SIGKILL');
    await cluster.up();
    await progress();

    await cluster.nestor('down');
    await cluster.up();
    await progress();
    await kubectl('delete pod postgres-0');
    await ready();
    await progress();

    const acknowledged = await committed();
    const stored = new Set(await query('select n from written'));
    expect(acknowledged.filter((n) => !stored.has(n))).toEqual([]);
  });
});

/**
 * Makes the image from the PostgreSQL of this machine, unless the engine already has one of this name.
 * @returns removes the image
 */
async function provideImage(cluster: NestorCluster): Promise<() => void> {
  const docker = (...args: string[]): void => void execFileSync('docker', args, { stdio: 'ignore' });
  const directory = mkdtempSync(join(tmpdir(), 'nestor-postgres-'));
  const archive = join(directory, 'image.tar');
  try {
    if (podRuntime === 'docker' && hasImage()) return () => undefined;
    execFileSync('sh', ['-c', '"$0" >"$1"', join(example, 'image.sh'), archive]);
    if (podRuntime === 'docker') docker('import', archive, image);
    else await cluster.nestor('image', 'import', archive, image);
  } finally {
    rmSync(directory, { recursive: true });
  }
  return () => (podRuntime === 'docker' ? docker('image', 'rm', image) : undefined);
}

function hasImage(): boolean {
  try {
    execFileSync('docker', ['image', 'inspect', image], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}
