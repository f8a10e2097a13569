/** @needs root qemu old-versions alone */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { version } from '#cluster';
import { dependencyFiles } from '#cluster/installed';
import { buildCommit } from '../server/old-installation';
import { kubectlPath } from '../tools/kubernetes-clients';
import { unpackRelease } from './release';
import { execute, shell } from './shell';
import { VirtualMachine } from './virtual-machine';

/** A build of 0.2.0. */
const OLD_COMMIT = 'b779fd3a';

jest.setTimeout(30 * 60_000);

// The tests build on each other.
describe('a server and a worker of 0.2.0 under systemd, with needrestart 3.6', () => {
  let directory: string;
  let server: VirtualMachine;
  let worker: VirtualMachine;

  const onBoth = async (script: string): Promise<string> => (await server.sh(script)) + (await worker.sh(script));
  const kubectl = async (...args: string[]): Promise<string> =>
    execute(await kubectlPath('v36'), '--kubeconfig', join(directory, 'kubeconfig'), ...args);
  const findOutdatedUnits = async (): Promise<string[]> =>
    (await onBoth('needrestart -b -l')).match(/nestor-\w+/g) ?? [];

  /** Puts the release in /opt/next, and the old version with the release's Node in /opt/nestor. */
  async function prepare(root: string): Promise<void> {
    await unpackRelease(root, 'x64');
    const script = `cd "$1/opt"; cp -al nestor next; cd nestor; rm -r bin dist package.json node_modules
      cp -a "$2/bin" "$2/dist" "$2/package.json" .`;
    const old = join(directory, 'old');
    await shell(script, root, old);
    for (const { path, source } of dependencyFiles(old)) cpSync(source, join(root, 'opt/nestor', path));
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-upgrade-'));
    await buildCommit(OLD_COMMIT, join(directory, 'old'));
    // 0.2.0 has no NESTOR_TIMEOUT_FACTOR. Its controllers lose their Leases if they wait a few seconds for a CPU.
    server = await VirtualMachine.boot({ image: 'upgrade', index: 1, processors: 2, prepare });
    worker = await VirtualMachine.boot({ image: 'upgrade', index: 2, prepare });
    await onBoth('systemctl disable --now nats-server');
    await server.sh(`nestor server init --address ${server.address}`);
    await server.download('/var/lib/nestor/kubeconfig', directory);
    await worker.sh(`${(await server.sh('nestor token create')).trim()} --systemd`);
    for (const { name } of [server, worker]) {
      const flags = ['--image=nestor.local/node', `--overrides={"spec":{"nodeName":"${name}"}}`];
      await kubectl('run', name, ...flags, '--command', '--', 'node', '-e', 'setInterval(() => {}, 1e6)');
    }
    await kubectl('wait', 'pods', '--all', '--for=condition=Ready', '--timeout=400s');
  });
  afterAll(async () => {
    await Promise.all([server?.destroy(), worker?.destroy()]);
    rmSync(directory, { recursive: true, force: true });
  });

  it('looks outdated to needrestart before the upgrade', async () => {
    expect(await findOutdatedUnits()).toEqual(['nestor-server', 'nestor-worker']);
  });

  it('upgrades both machines, while pods keep running', async () => {
    const listPods = 'pgrep -f "^node -e"';
    const before = await onBoth(listPods);
    await onBoth('mv /opt/nestor /opt/nestor.old; mv /opt/next /opt/nestor');
    // The old version has not saved the factor of timeouts for its units.
    await server.sh('cat /etc/environment >>/var/lib/nestor/server/environment');
    await worker.sh('cat /etc/environment >>.nestor/identity/environment');
    expect(await server.sh('sudo nestor upgrade')).toContain(`host2 is healthy, and runs ${version}`);
    await onBoth('rm -r /opt/nestor.old');
    await server.waitUntilHealthy();
    expect(await onBoth(listPods)).toBe(before);
    expect(await kubectl('exec', 'host2', '--', 'node', '-p', '6 * 7')).toBe('42\n');
  });

  it('looks current to needrestart after the upgrade', async () => {
    expect(await findOutdatedUnits()).toEqual([]);
  });

  it('leaves no unit, configuration, cgroup or mount after reset and leave', async () => {
    await worker.sh('systemctl stop nestor-worker; nestor node reset');
    await server.sh('nestor server leave --force');
    const script = "find /etc /run/tmpfiles.d /sys/fs/cgroup -name '*nestor*'; sed -n /nestor/p /proc/mounts";
    expect(await onBoth(script)).toBe('');
  });
});
