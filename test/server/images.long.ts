/** @needs root nats busybox dockerd */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { configOf, layerOf } from '../e2e/uploads/layers';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(3 * START_MS);

const servers = ['host1', 'host2', 'host3'];
const daemonSet = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: app }
spec:
  selector: { matchLabels: { app: app } }
  updateStrategy: { rollingUpdate: { maxUnavailable: 3 } }
  template:
    metadata: { labels: { app: app } }
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{ name: app, image: app, command: [/busybox, sleep, 1d] }]`;

describe('an uploaded image of 500 MB on three servers', () => {
  let lab: ServersLab;
  const lower: Buffer[] = [];
  const file = (name: string): string => join(lab.directory, name);
  const onLaptop = (script: string): Promise<string> =>
    lab.sh('host4', `cd ${lab.directory}; export KUBECONFIG=prod\n${script}`);
  const load = (): Promise<string> =>
    onLaptop('tar -c manifest.json config 0 1 2 | nestor image load --kubeconfig prod 2>&1');
  const runningVersions = (): Promise<string> =>
    onLaptop(
      `kubectl rollout status ds/app >&2; for pod in $(kubectl get pods -o name); do kubectl exec $pod -- /busybox head -c 1 /file; done`,
    );
  const print = (what: string, bytes: number, rest = ''): boolean =>
    process.stdout.write(`bench: ${what} ${(bytes / 1e6).toFixed(2)} MB${rest}\n`);

  function writeVersion(version: string, bytes = 1e6): void {
    const top = layerOf(Buffer.concat([Buffer.from(version), randomBytes(bytes)]));
    writeFileSync(file('2'), top);
    writeFileSync(file('config'), configOf([...lower, top]));
  }

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    await lab.startDocker('host3');
    const token = await lab.init('host1', '--virtual-address 10.0.0.100');
    await Promise.all([lab.join('host2', token), lab.join('host3', token, '--runtime docker')]);
    writeFileSync(
      file('prod'),
      await lab.sh('host1', 'nestor user add ann --role edit -n default --server https://10.0.0.100:6443'),
    );
    await onLaptop('tar -cf 0 -C "$(dirname "$(which busybox)")" busybox');
    lower.push(readFileSync(file('0')), layerOf(randomBytes(5e8)));
    writeFileSync(file('1'), lower[1]!);
    writeFileSync(
      file('manifest.json'),
      JSON.stringify([{ Config: 'config', RepoTags: ['app'], Layers: ['0', '1', '2'] }]),
    );
  });
  afterAll(() => lab?.destroy());

  it('prints the figures of a changed layer', async () => {
    const numbers = (script: string): Promise<number[]> =>
      Promise.all(servers.map(async (host) => Number(await lab.sh(host, script))));
    const largestGrowth = (before: number[], after: number[]): number =>
      Math.max(...after.map((value, index) => value - before[index]!));
    const peakMemory = () =>
      numbers(
        `pid=$(ss -Hltnp sport = 6443 | grep -oP 'pid=\\K\\d+'); awk '/VmHWM/ { print $2 * 1024 }' /proc/$pid/status`,
      );
    const received = () => numbers(`awk '/eth0:/ { print $2 }' /proc/net/dev`);
    const memory = await peakMemory();
    writeVersion('a');
    await load();
    await onLaptop(`echo '${daemonSet}' | kubectl apply -f -`);
    expect(await runningVersions()).toBe('aaa');
    const growth = largestGrowth(memory, await peakMemory());
    print(
      "growth of a gateway's peak memory during the first upload",
      growth,
      `, ratio to the image ${(growth / 5e8).toFixed(2)}`,
    );

    writeVersion('b');
    const measureRollout = async (sent: string): Promise<number[]> => {
      const before = await received();
      expect(await load()).toContain(sent);
      await onLaptop('kubectl rollout restart ds/app; kubectl rollout status ds/app');
      return (await received()).map((bytes, index) => bytes - before[index]!);
    };
    const changed = await measureRollout('sent 1 of 3 layers, 1MB');
    const bytes = largestGrowth(await measureRollout('sent 0 of 3 layers'), changed);
    print('all traffic to a server during the upload and rollout of 1 MB', Math.max(...changed));
    print('the same, less the traffic without a change', bytes, `, goal 2, ratio ${(bytes / 2e6).toFixed(2)}`);
    expect(await runningVersions()).toBe('bbb');
  });

  it('completes an upload whose server dies, which fetches the image after its return', async () => {
    writeVersion('c', 2e8);
    const hasDraft = (host: string) =>
      lab.sh(host, 'find /var/lib/nestor/server/uploads -name "*.*" -size +5M | grep .').then(() => host);
    const loading = load();
    const victim = await eventually(() => Promise.any(servers.map(hasDraft)), START_MS);
    await lab.setCable(victim, 'down');
    await lab.crash(victim);
    expect(await loading).toMatch(/does not respond.*trying again[^]*Uploaded/);
    await lab.boot(victim);
    await lab.setCable(victim, 'up');
    if (victim === 'host3') await lab.startDocker(victim);
    lab.startServer(victim);
    await lab.waitUntilHealthy(victim);
    await eventually(async () => expect(await runningVersions()).toBe('bbb'), START_MS);
    await onLaptop('kubectl rollout restart ds/app');
    expect(await runningVersions()).toBe('ccc');
  });

  it('rolls back on an empty machine that is restored from a backup', async () => {
    expect(await lab.sh('host2', 'nestor server leave')).toContain('another server has the uploaded images');
    await lab.sh('host1', 'nestor server backup');
    await lab.crash('host3');
    await lab.reinstall('host1');
    await lab.sh(
      'host1',
      'nestor server restore /var/lib/nestor-backups/*.tar --address 10.0.0.11; kubectl delete node host3 --ignore-not-found',
    );
    await eventually(() => onLaptop('kubectl rollout undo ds/app --to-revision 1'));
    await eventually(async () => expect(await runningVersions()).toBe('a'), START_MS);
  });
});
