import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type CoreEvent, type Node, type Pod } from '#api';
import { eventually } from '../../tools/eventually';
import { flatten, normalize, statusAndEvents } from './differential-facts';
import { documented, incidental } from './differential-known';
import { type DifferentialLab } from './differential-lab';
import { cases, images, objects } from './differential-pods';

const ENDPOINTS =
  `healthz healthz/ping healthz/log healthz/syncloop pods runningpods/ configz stats/summary logs/ metrics
  metrics/cadvisor metrics/resource metrics/probes metrics/slis debug/pprof/ absent`.split(/\s+/);

const hostScript = readFileSync(join(__dirname, 'differential-host.sh'), 'utf8');

/** Starts the lab, runs the same pods on its two nodes, and compares them. The caller destroys the lab. */
export function describeComparison(getLab: () => DifferentialLab): void {
  let lab: DifferentialLab;
  /** By node: its memory and its /dev/shm in KiB. The kernels of two equal virtual machines may reserve a different number of pages. */
  const memorySizes = new Map<string, RegExp>();

  beforeAll(async () => {
    lab = getLab();
    await lab.start(images);
    await Promise.all(Object.values(lab.nodes).map(createPods));
  });

  async function createPods(nodeName: string): Promise<void> {
    await lab.onNode(nodeName, 'mkdir /run/private; mount --make-private -t tmpfs tmpfs /run/private');
    const sizes = await lab.onNode(nodeName, 'grep MemTotal /proc/meminfo; df -k --output=size /dev/shm | tail -1');
    const [total, shared] = sizes.match(/\d+/g) ?? [];
    memorySizes.set(nodeName, new RegExp(`(?<=capacity.memory )${total}Ki$|(?<=^size /dev/shm )${shared}$`));
    await lab.create(nodeName, objects);
    const pods = Object.entries(cases).map(([name, { spec }]) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, annotations: { note: 'a "b"' } },
      spec: { ...spec, nodeName },
    }));
    while (pods.length > 0) {
      const batch = pods.splice(0, lab.podsAtOnce);
      await lab.create(nodeName, batch);
      // A pod that does not settle fails its own test.
      if (pods.length > 0) await Promise.allSettled(batch.map(({ metadata }) => settledFacts(nodeName, metadata.name)));
    }
    await lab.sh(`kubectl wait -n ${nodeName} pod/observed pod/chatty pod/agent --for condition=Ready --timeout 4m`);
  }

  function settledFacts(node: string, name: string): Promise<string[]> {
    return eventually(async () => {
      const pod = JSON.parse(await lab.read(`namespaces/${node}/pods/${name}`)) as Pod;
      const events = await lab.read(`namespaces/${node}/events?fieldSelector=involvedObject.name=${name}`);
      const seen = statusAndEvents(pod, (JSON.parse(events) as { items: CoreEvent[] }).items);
      expect(seen).toContainEqual(expect.stringMatching(cases[name]!.until));
      return seen;
    }, lab.settleMs);
  }

  /** Fails with the facts that only one node has, unless the difference is known. */
  async function compare(subject: string, observe: (node: string) => Promise<readonly string[]>): Promise<void> {
    const factsOf = async (node: string): Promise<string[]> =>
      normalize((await observe(node)).map((fact) => fact.replace(memorySizes.get(node)!, 'SIZE_OF_HOST')));
    const [ours, theirs] = await Promise.all([factsOf(lab.nodes.nestor), factsOf(lab.nodes.kubelet)]);
    expect(theirs).not.toEqual([]);
    const differences = [
      ...theirs.filter((fact) => !ours.includes(fact)).map((fact) => `${subject} kubelet: ${fact}`),
      ...ours.filter((fact) => !theirs.includes(fact)).map((fact) => `${subject} nestor: ${fact}`),
    ];
    const known = [...Object.values(documented), ...incidental];
    expect(differences.filter((line) => !known.some((pattern) => pattern.test(line)))).toEqual([]);
  }

  const request = (node: string, path: string): Promise<string> => lab.read(`nodes/${node}/proxy/${path}`);

  it.each(Object.keys(cases))('has the same output, status and events for the pod %s', (name) =>
    compare(name, async (node) => {
      const facts = await settledFacts(node, name);
      return [...facts, ...(await lab.read(`namespaces/${node}/pods/${name}/log?container=main`)).split('\n')];
    }),
  );

  it('shows a DaemonSet the same host', () =>
    compare('host', async (node) => {
      const inPod = (name: string, args: string): Promise<string> =>
        lab.onNode(node, `nsenter --target $(pgrep -f '^sh -c .* # ${name}$') --all /bin/sh ${args}`);
      await inPod('chatty', "-c 'yes $(printf %01000d 0) | head -12000 >/proc/1/fd/1'");
      await eventually(() => inPod('agent', "-c 'ls /var/log/pods/*_chatty_*/main/0.log.*'"), 60_000);
      const { metadata } = await lab.get<Pod>(`pod observed -n ${node}`);
      return (await inPod('agent', `-s ${metadata?.uid} <<'END'\n${hostScript}END`)).split('\n');
    }));

  it('reports the same Node', () =>
    compare('node', async (node) => {
      const { metadata, status } = await lab.get<Node>(`node ${node}`);
      const { labels, annotations } = metadata ?? {};
      return flatten('node', { labels, annotations, ...status, images: undefined });
    }));

  it('serves the same paths', () =>
    compare('paths', (node) =>
      Promise.all(
        ENDPOINTS.map(
          async (path) => `/${path} ${(await request(node, path)).startsWith('404') ? 'is missing' : 'exists'}`,
        ),
      ),
    ));

  it.each(['stats/summary', 'pods'])('has the same fields in /%s', (path) =>
    compare(path, async (node) => {
      // The rate of CPU usage needs an earlier sample.
      if (path === 'stats/summary')
        await eventually(async () => assert.match(await request(node, path), /usageNanoCores/), lab.settleMs);
      const document: unknown = JSON.parse(await request(node, path), (key, value: unknown) =>
        key === 'pods' || key === 'items'
          ? (value as object[]).find((pod) => JSON.stringify(pod).includes('"observed"'))
          : key === 'managedFields' || key === 'interfaces'
            ? undefined
            : value,
      );
      return flatten('', document).map((line) => line.split(' ')[0]!);
    }),
  );

  it.each(['metrics/resource', 'metrics/cadvisor', 'metrics/probes'])('has the same metrics in /%s', (path) =>
    compare(path, async (node) => (await request(node, path)).match(/(?<=^# TYPE ).*/gm) ?? []),
  );

  it('has a row in the limits for each known difference', () => {
    const limits = readFileSync(join(__dirname, '../../../docs/reference/limits.md'), 'utf8');
    expect(Object.keys(documented).filter((row) => !limits.includes(`| ${row} `))).toEqual([]);
  });
}
