/** @needs root nats busybox cni kubelet only-bench */
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as wait } from 'node:timers/promises';
import { type Pod } from '#api';
import { ServersLab } from '../../server/servers-lab';
import { DifferentialLab, NODES } from './differential-lab';
import { BUSYBOX, busyboxImage } from './kubelet';

const SINGLE_PODS = 11;
const ALL_PODS = 100;
const IDLE_MS = 60_000;

/**
 * Prints the clock ticks (with those of ended children) and the proportional set size in KiB of each process that runs pods: the agent
 * and its children, and what process 1 has adopted, such as daemons, shims and supervisors. Workloads do not count.
 */
const USAGE = `agent=$(pgrep -f 'run node-agen[t]' || true)
for pid in $( (echo $agent; pgrep -P 1,\${agent:-1}; pgrep -x pause) | sort -u); do
  awk 'NR == 1 { name = $2; sub(/.*\\) /, ""); ticks = $12 + $13 + $14 + $15 } /^Pss:/ && name != "(sleep)" { print ticks, $2, name }' \\
    /proc/$pid/stat /proc/$pid/smaps_rollup || true
done`;

jest.setTimeout(15 * 60_000);

describe('the speed of a node beside a kubelet', () => {
  let lab: DifferentialLab;
  beforeAll(async () => {
    lab = new DifferentialLab(await ServersLab.create(2));
    await lab.start([busyboxImage()]);
  });
  afterAll(() => lab.destroy());

  /** Creates pods, and resolves with the milliseconds from the first watch event until all of them are ready. */
  async function startPods(nodeName: string, batch: string, count: number): Promise<number> {
    const path = `/api/v1/namespaces/${nodeName}/pods?watch=true&labelSelector=batch=${batch}`;
    const [watch] = (await once(http.get({ socketPath: lab.socket, path }), 'response')) as [http.IncomingMessage];
    const measure = async (): Promise<number> => {
      const ready = new Set<string | undefined>();
      let start: number | undefined;
      for await (const line of createInterface(watch)) {
        start ??= performance.now();
        const { metadata, status } = (JSON.parse(line) as { object: Pod }).object;
        if (status?.containerStatuses?.[0]?.ready) ready.add(metadata?.name);
        if (ready.size === count) return performance.now() - start;
      }
      throw new Error('the watch has ended');
    };
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { generateName: 'idle-', labels: { batch } },
      spec: { nodeName, containers: [{ name: 'main', image: BUSYBOX, command: ['sleep', '3600'] }] },
    };
    const [ms] = await Promise.all([measure(), lab.create(nodeName, Array<object>(count).fill(pod))]);
    watch.destroy();
    return ms;
  }

  async function usage(node: string): Promise<{ cpuMs: number; mebibytes: number }> {
    const rows = (await lab.machines.sh(node, USAGE)).trim().split('\n');
    const sum = (column: number): number => rows.reduce((total, row) => total + Number(row.split(' ')[column]), 0);
    return { cpuMs: 10 * sum(0), mebibytes: sum(1) / 1024 };
  }

  it('needs at most half of the time, CPU time and memory', async () => {
    const nodes = [NODES.nestor, NODES.kubelet];
    const single = nodes.map((): number[] => []);
    for (let round = 0; round < SINGLE_PODS; round++)
      for (const [index, node] of nodes.entries()) single[index]!.push(await startPods(node, `single${round}`, 1));
    // These times have no target. Each is one sample, which other load on the machine can distort.
    for (const [name, node] of Object.entries(NODES)) {
      const ms = await startPods(node, 'many', ALL_PODS - SINGLE_PODS);
      process.stdout.write(`ms until ${ALL_PODS - SINGLE_PODS} pods are ready: ${name} ${ms.toFixed(0)}\n`);
    }
    // Both sides collect the garbage of the starts first.
    await wait(IDLE_MS / 2);
    const before = await Promise.all(nodes.map(usage));
    await wait(IDLE_MS);
    const after = await Promise.all(nodes.map(usage));
    const figures = Object.entries({
      'ms until one pod is ready (median)': single.map((times) => times.sort((a, b) => a - b)[SINGLE_PODS >> 1]!),
      'ms of CPU time in an idle minute': after.map(({ cpuMs }, index) => cpuMs - before[index]!.cpuMs),
      'MiB of memory': after.map(({ mebibytes }) => mebibytes),
    }).map(([name, [nestor = NaN, kubelet = NaN]]) => ({ name, nestor, kubelet }));
    for (const { name, nestor, kubelet } of figures)
      process.stdout.write(`${name}: Nestor ${nestor.toFixed(0)}, kubelet and containerd ${kubelet.toFixed(0)}\n`);
    expect(figures.filter(({ nestor, kubelet }) => !(nestor <= kubelet / 2))).toEqual([]);
  });
});
