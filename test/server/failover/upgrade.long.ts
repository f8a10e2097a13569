import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { version } from '#cluster';
import { type ClusterStatus } from '../../../apps/nestor/src/cluster/cluster-status';
import { describeWith } from '../../tools/requirements';
import { ServersLab } from '../servers-lab';
import { INIT_FLAGS, LoadedCluster, SERVERS } from './loaded-cluster';

const run = promisify(execFile);
const checkout = join(__dirname, '../../..');
/** A build of 0.1.0. A shallow clone lacks it. */
const OLD_COMMIT = '41d1f868';

/** Uses this checkout's dependencies, because the suite has no network. */
async function buildOldVersion(directory: string): Promise<void> {
  mkdirSync(directory);
  await run('git', ['archive', '--output', `${directory}.tar`, OLD_COMMIT], { cwd: checkout });
  await run('tar', ['-xf', `${directory}.tar`], { cwd: directory });
  symlinkSync(join(checkout, 'node_modules'), join(directory, 'node_modules'));
  for (const step of ['tools/generate-api/main', 'tools/generate-grpc/main', 'scripts/compile', 'scripts/bundle'])
    await run(process.execPath, [`${step}.mjs`], { cwd: directory });
}

jest.setTimeout(20 * 60_000);

describeWith(['nats', 'root', 'nft', 'ip'], 'three servers and a worker of 0.1.0 under load', () => {
  let lab: ServersLab;
  let cluster: LoadedCluster;
  let installation: string;

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    cluster = new LoadedCluster(lab);
    installation = join(lab.directory, 'installation');
    await buildOldVersion(installation);
    rmSync(join(lab.directory, 'bin/nestor'));
    symlinkSync(join(installation, 'bin/nestor'), join(lab.directory, 'bin/nestor'));
    await lab.formCluster(INIT_FLAGS, SERVERS);
    await cluster.joinWorker();
    await cluster.startLoad();
  });
  afterAll(async () => {
    await cluster.close();
    await lab.destroy();
  });

  async function versions() {
    const { servers } = JSON.parse(await lab.sh('host1', 'nestor status -o json')) as ClusterStatus;
    return servers.map((server) => ('version' in server ? server.version : server.error));
  }
  const podProcesses = () => Promise.all(lab.hosts.map((host) => lab.sh(host, "pgrep -f '^node -e require'")));

  it('upgrade to this version, keep their pods, and lose no write', async () => {
    expect(await versions()).toEqual(['0.1.0', '0.1.0', '0.1.0']);
    const before = await podProcesses();
    for (const name of ['package.json', 'bin', 'dist']) {
      rmSync(join(installation, name), { recursive: true });
      // Copies without blocking the load, which this process generates.
      await run('cp', ['-a', join(checkout, name), installation]);
    }
    await lab.sh('host1', 'nestor upgrade');
    await cluster.untilRecovered();
    expect(await versions()).toEqual([version, version, version]);
    // The new servers take a backup beside the old worker, and then beside the new one.
    await lab.sh('host2', 'nestor server backup');
    await cluster.restartWorker('host1');
    await lab.sh('host2', 'nestor server backup');
    expect(await podProcesses()).toEqual(before);
    expect(await cluster.lostWrites()).toEqual([]);
  });
});
