/** @needs root */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { KubernetesApi } from '../tools/kubernetes-api';
import { NestorCluster } from '../tools/nestor';
import { container, idle, PodLab } from '../tools/pod-lab';

describe('pods on a host with a strict umask and a locale that is not installed', () => {
  const cluster = new NestorCluster({ runtime: 'native', env: { LC_ALL: 'xx_XX.UTF-8' } }, 'v36');
  let api: KubernetesApi;
  let lab: PodLab;
  const expectEvent: PodLab['event'] = (...args) => lab.event(...args);

  beforeAll(async () => {
    const umask = process.umask(0o077);
    await cluster.up().finally(() => process.umask(umask));
    api = await KubernetesApi.connect(cluster);
    lab = new PodLab(cluster, api);
    const securityContext = { runAsUser: 1000, seLinuxOptions: { level: 's0:c1' } };
    const reader = container('main', 'read line; echo "got $line"', { stdin: true, stdinOnce: true });
    await lab.apply(
      lab.pod('user', [container('main', idle)], { securityContext }),
      lab.pod('reader', [reader], { restartPolicy: 'Never' }),
    );
    await Promise.all([lab.ready('user'), lab.ready('reader')]);
  });
  afterAll(async () => {
    api.close();
    await cluster.purge();
  });

  it('lets a user other than root read the root directory', async () => {
    expect(await lab.exec('user', 'stat', '-c', '%a', '/', '/etc/resolv.conf')).toBe('755\n644\n');
  });

  it("adds no warning about the locale to a command's output", async () => {
    const readinessProbe = { exec: { command: ['sh', '-c', 'echo no; exit 1'] }, timeoutSeconds: 20, periodSeconds: 1 };
    await lab.apply(lab.pod('probed', [container('main', idle, { readinessProbe })]));
    await expectEvent('probed', 'Warning Unhealthy: Readiness probe failed: no');
  });

  it('attaches to a container', async () => {
    expect(await cluster.kubectlWith('one\n', 'attach', '-i', 'reader')).toBe('got one\n');
  });

  it('says that it applies no SELinux label', () =>
    expectEvent('user', /UnsupportedField: seLinuxOptions has no effect/));
});

const memfdSetting = '/proc/sys/vm/memfd_noexec';

describe('the launcher with vm.memfd_noexec', () => {
  const launcher = join(__dirname, '../../libs/runtime/src/native/launcher/perl/launcher.pl');
  /** The setting belongs to a PID namespace. */
  const runWith = (value: number): string => {
    const script = `echo ${value} >${memfdSetting}; perl "$0" run --version`;
    return execFileSync('unshare', ['--pid', '--fork', 'sh', '-ec', script, launcher], { stdio: 'pipe' }).toString();
  };
  const itSinceLinux63 = existsSync(memfdSetting) ? it : it.skip;

  itSinceLinux63('runs if the setting is 1, and names the setting if it is 2', () => {
    expect(runWith(1)).toContain('launcher version');
    expect(() => runWith(2)).toThrow('run sysctl vm.memfd_noexec=1');
  });
});
