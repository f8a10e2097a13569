/** @needs root nats btrfs postgres only-bench */
import { START_MS } from '../servers-lab';
import { connection, DISK, VolumeLab } from './volume-lab';

// `npm run bench volumes` runs this suite. It prints figures without judging them, since they depend on the machine.

const LARGE_GB = Number(process.env['VOLUME_BENCH_GB'] ?? 10);

function print(what: string, value: number, unit: string, goal: number): void {
  process.stdout.write(
    `bench: ${what.padEnd(62)} ${value.toFixed(2).padStart(7)} ${unit.padEnd(3)} goal ${goal}, ratio ${(value / goal).toFixed(2)}\n`,
  );
}

jest.setTimeout(8 * START_MS);

describe('the figures of replicated volumes', () => {
  let lab: VolumeLab;
  afterAll(() => lab?.servers.destroy());

  async function transactions(): Promise<number> {
    const output = await lab.sh(`${connection}; pgbench --client 8 --time 30`);
    return Number(/^tps = (\S+)/m.exec(output)![1]);
  }

  /** Seconds from `fault` until another pod runs. */
  async function untilReplaced(fault: () => Promise<unknown>): Promise<number> {
    const uid = await lab.sh('kubectl get pod postgres-0 -o jsonpath={.metadata.uid}');
    const watch = lab.servers.start(
      lab.client,
      `while :; do kubectl get pods --watch -o custom-columns=:.metadata.uid,:.status.phase || sleep 1; done`,
    );
    await watch.printed(/Running/);
    const start = performance.now();
    await Promise.all([fault(), watch.printed(new RegExp(`^(?!${uid})\\S+ +Running`, 'm'))]);
    void watch.stop();
    return (performance.now() - start) / 1000;
  }

  async function measureDrain(size: string): Promise<void> {
    const underLoad = async (command: string): Promise<number> => {
      await lab.query('checkpoint');
      await lab.servers
        .start(lab.client, `${connection}; pgbench --client 8 --time 60 --progress 6`)
        .printed(/progress/);
      return untilReplaced(() => lab.sh(command));
    };
    const { primary } = await lab.replicated(undefined, 4 * START_MS);
    const restart = await underLoad('kubectl delete pod postgres-0');
    print(
      `a drain with ${size}, beyond a restart of ${restart.toFixed(1)} s`,
      (await underLoad(`kubectl drain ${primary}`)) - restart,
      's',
      5,
    );
    await lab.sh(`kubectl uncordon ${primary}`);
  }

  it('measures them under pgbench', async () => {
    lab = await VolumeLab.create();
    const { servers } = lab;
    const megabytes = async (): Promise<number> =>
      Number(await servers.sh('host1', "ps -o rss= $(pgrep -nf '[n]estor server (init|run)')")) / 1024;
    await lab.formCluster('');
    await lab.importImage();
    await lab.startDatabase('local-path', '1Gi');
    await lab.sh(`${connection}; pgbench --initialize --scale 7`);
    const [reference, withoutPool] = [await transactions(), await megabytes()];
    await lab.sh('kubectl delete statefulset,pvc --all');

    await lab.addDisks(3 * LARGE_GB + 10);
    // The part that pgbench writes to is allocated, like the file of a pool.
    for (const host of servers.hosts) await servers.sh(host, `fallocate -l 2G ${DISK}.img`);
    await lab.sh(`nestor server config set replicatedVolumes=${DISK}`);
    await lab.startDatabase('replicated-failover', `${LARGE_GB + 2}Gi`);
    await lab.sh(`${connection}; pgbench --initialize --scale 7`);
    await lab.replicated();
    const watch = servers.start(lab.client, `exec kubectl get replicatedvolumes --watch -o 'jsonpath={..asOf}{"\\n"}'`);
    await watch.printed(/\n/);
    const ages: number[] = [];
    const sampler = setInterval(
      () => ages.push((Date.now() - Date.parse(watch.stdout.split('\n').at(-2)!)) / 1000 || 0),
      100,
    );
    const rate = await transactions().finally(() => clearInterval(sampler));
    expect(rate).toBeGreaterThan(0);
    print(`transactions on a file, against ${reference.toFixed(0)}/s on local-path`, rate / reference, '', 0.6);
    print('age of the standby, p99', ages.sort((a, b) => a - b)[Math.floor(ages.length * 0.99)]!, 's', 10);
    await watch.stop();

    await measureDrain('100 MB');
    await lab.inPod('postgres-0', `head -c ${LARGE_GB}G /dev/zero >/data/ballast`);
    await measureDrain(`${LARGE_GB} GB`);

    const spec = {
      storageClassName: 'replicated',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '16Mi' } },
    };
    const annotations = { 'volume.kubernetes.io/selected-node': 'host1' };
    const claim = (_: unknown, index: number) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: `c${index}`, annotations },
      spec,
    });
    await lab.apply({ apiVersion: 'v1', kind: 'List', items: Array.from({ length: 50 }, claim) });
    await lab.until(async () =>
      expect((await lab.sh('nestor volume list')).match(/^default\/c.*current/gm)).toHaveLength(50),
    );
    print(
      'memory of a supervisor with 50 volumes, beyond one without a pool',
      (await megabytes()) - withoutPool,
      'MB',
      50,
    );

    const { primary } = await lab.replicated();
    lab.avoid(primary);
    print('automatic failover, until the pod runs', await untilReplaced(() => servers.crash(primary)), 's', 60);
  });
});
