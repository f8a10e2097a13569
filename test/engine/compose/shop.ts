import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { type NestorCluster } from '../../tools/nestor';
import { describeImageVolumes } from './image-volumes';

export const serversImage = 'nestor-test/servers';
const SLOW_MS = 240_000;

export interface Shop {
  /** A copy of the project. */
  readonly directory: string;
  readonly compose: (...args: string[]) => Promise<string>;
}

/**
 * Runs a Node application with PostgreSQL, Redis and nginx from one Compose file.
 * @param addTests adds tests that run while the project is up
 */
export function describeShop(cluster: NestorCluster, addTests: (shop: Shop) => void): void {
  let directory = '';
  const compose = async (...args: string[]): Promise<string> =>
    (await cluster.nestor('compose', '-p', 'shop', '-f', join(directory, 'compose.yaml'), ...args)).stdout;
  const visit = async (port: number): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port}`, { headers: { connection: 'close' } })).json();

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-shop-'));
    chmodSync(directory, 0o755);
    cpSync(join(__dirname, 'projects/shop'), directory, { recursive: true });
    writeFileSync(join(directory, '.env'), 'SHOP_KEY=opened\n');
    const archive = join(directory, 'image.tar');
    execFileSync(join(__dirname, 'image.sh'), [archive]);
    await cluster.up();
    await cluster.nestor('image', 'import', archive, serversImage);
    await compose('up');
  }, SLOW_MS);
  afterAll(async () => {
    await cluster.purge();
    rmSync(directory, { recursive: true });
  }, SLOW_MS);

  it('serves a request through all four services, on the published ports', async () => {
    const response = { greeting: 'Hello $(HOSTNAME) $$', key: 'opened', links: [] };
    await eventually(async () => expect(await visit(28_080)).toMatchObject(response), 30_000);
    await eventually(async () => expect(await visit(28_081)).toMatchObject(response), 30_000);
  });

  it('keeps a service from reaching another network', async () => {
    const reaches = (name: string, port: number) => `busybox nc -w 2 ${name} ${port} -e busybox true && echo ${name}`;
    const script = `${reaches('node_app', 3000)}; ${reaches('redis', 6379)}`;
    await expect(compose('exec', '-T', 'proxy', 'sh', '-c', script)).rejects.toMatchObject({
      code: 1,
      stdout: 'node_app\n',
      stderr: expect.stringContaining('timed out') as unknown,
    });
  });

  it("gives a new volume the image's owner, and runs the service as the named user", async () => {
    const script = 'busybox stat -c %u:%a .; busybox id -u';
    expect(await compose('exec', '-w', '/var/lib/postgresql', 'db', 'sh', '-c', script)).toBe('999:700\n999\n');
  });

  it('prints the logs of all replicas', async () => {
    expect(await compose('logs', 'node_app')).toBe('node_app-1  | listening\nnode_app-2  | listening\n');
  });

  describeImageVolumes(cluster, () => directory);

  addTests({
    compose,
    get directory() {
      return directory;
    },
  });
}
