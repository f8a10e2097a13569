/** @needs root nats */
import { writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { runScript } from './failover/application';
import { ServersLab, START_MS } from './servers-lab';

const MiB = 2 ** 20;
const idle = 'setInterval(Date, 1e6)';
const allocate = (mebibytes: number): string => `globalThis.kept = Buffer.alloc(${mebibytes * MiB}, 1); ${idle}`;

jest.setTimeout(2 * START_MS);

// Large reservations leave the pods little, so that they cannot exhaust the machine of the test.
describe('a server with greedy pods', () => {
  let lab: ServersLab;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const field = (pod: string, path: string): Promise<string> => sh(`kubectl get pod ${pod} -o jsonpath='{${path}}'`);
  const expectLog = (pod: string, text: string): Promise<void> =>
    eventually(async () => expect(await sh(`kubectl logs ${pod}`)).toContain(text), 60_000);
  const leaving = (mebibytes: number) => ({ KUBE_RESERVED: `memory=${totalmem() - mebibytes * MiB}` });

  async function restartWith(settings: object): Promise<void> {
    const file = join(lab.directory, 'cluster.yaml');
    const own = { EVICTION_PRESSURE_TRANSITION_PERIOD: '1s', ...settings };
    writeFileSync(file, JSON.stringify({ runtime: 'native', components: { 'node-agent': own } }));
    await lab.supervisors.get('host1')!.stop();
    await sh(`cp ${file} /var/lib/nestor/cluster.yaml`);
    lab.startServer('host1');
    await lab.waitUntilHealthy('host1');
  }

  beforeAll(async () => {
    lab = await ServersLab.create(1);
    const disk = join(lab.directory, 'disk');
    await sh(`truncate -s 1G ${disk}; mkfs.ext4 -qm0 ${disk}; mount -o loop ${disk} /var/lib`);
    await lab.init('host1', '--runtime native');
  });
  afterEach(async () => {
    await sh('kubectl delete pod --all');
    expect(lab.supervisors.get('host1')!.output).not.toContain('restarting it');
  });
  afterAll(async () => {
    await sh('nestor server leave --force --delete-volumes').finally(() => lab.destroy());
  });

  it('keeps a running pod that exceeds a new reservation', async () => {
    await restartWith({});
    await sh(
      runScript('large', `${allocate(400)}; console.log('full')`, { resources: { requests: { memory: '500Mi' } } }),
    );
    await expectLog('large', 'full');
    await restartWith(leaving(300));
    const events = 'kubectl get events --field-selector reason=FailedNodeAllocatableEnforcement';
    // The second attempt comes after several checks for eviction.
    await eventually(async () => {
      const counts = await sh(`${events} -o jsonpath='{.items[*].count}'`);
      expect(counts).toMatch(/2|1 1/);
    }, 100_000);
    expect(await field('large', '.status.phase')).toBe('Running');
  });

  it('kills a pod that takes reserved memory, and evicts a pod that comes close', async () => {
    await restartWith(leaving(400));
    await sh(runScript('over', allocate(600)));
    await eventually(async () => expect(await field('over', '.status')).toMatch(/OOMKilled|Evicted/), 60_000);
    await sh(runScript('close', allocate(330)));
    await eventually(
      async () => expect(await field('close', '.status.message')).toContain('low on resource: memory'),
      60_000,
    );
  });

  const kernelLimits = ['pid_max', 'threads-max'].map((name) => `/proc/sys/kernel/${name}`);
  it.each(['KUBE_RESERVED', 'POD_MAX_PIDS'])('limits the threads of pods by %s', async (setting) => {
    const all = Math.min(...(await sh(`cat ${kernelLimits.join(' ')}`)).trim().split('\n').map(Number));
    await restartWith({ [setting]: setting === 'POD_MAX_PIDS' ? 30 : `pid=${all - 30}` });
    const script = `try { for (let i = 0; i < 40; i++) new worker_threads.Worker('${idle}', { eval: true }) } catch (error) { console.log(error) }`;
    await sh(runScript('threads', script));
    await expectLog('threads', 'EAGAIN');
  });

  it('accepts writes after a pod has filled the disk, and then refills the reserve', async () => {
    await restartWith({});
    const reserve = async (): Promise<number> => Number(await sh('stat -c %s /var/lib/nestor/nestor.reserve'));
    const before = await reserve();
    const script = `try { for (let i = 0; i < 1100; i++) fs.appendFileSync('/data/fill', Buffer.alloc(${MiB})) } catch {} ${idle}`;
    const volumes = [{ name: 'data', hostPath: { path: '/var/lib/data', type: 'DirectoryOrCreate' } }];
    await sh(runScript('writer', script, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }, { volumes }));
    await eventually(async () => expect(await field('writer', '.status.reason')).toBe('Evicted'), 100_000);
    // The eviction frees some space, and may come before the disk is full.
    await expect(sh('head -c 1G /dev/zero >> /var/lib/data/fill')).rejects.toThrow('No space left');
    await sh(
      'for i in $(seq 60); do head -c 100000 /dev/urandom | kubectl create configmap c$i --from-file=a=/dev/stdin; done',
    );
    expect(await reserve()).toBeLessThan(before - 4 * MiB);
    await sh('rm /var/lib/data/fill');
    await eventually(async () => expect(await reserve()).toBe(before), 90_000);
  });
});
