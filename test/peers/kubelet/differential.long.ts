import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type CoreEvent, type Node, type Pod } from '#api';
import { ServersLab } from '../../server/servers-lab';
import { eventually } from '../../tools/eventually';
import { describeWith } from '../../tools/requirements';
import { flatten, normalize, statusAndEvents } from './differential-facts';
import { documented, incidental } from './differential-known';
import { DifferentialLab, NODES } from './differential-lab';
import { cases, images, objects } from './differential-pods';

const ENDPOINTS =
  `healthz healthz/ping healthz/log healthz/syncloop pods runningpods/ configz stats/summary logs/ metrics
  metrics/cadvisor metrics/resource metrics/probes metrics/slis debug/pprof/ absent`.split(/\s+/);

jest.setTimeout(10 * 60_000);

describeWith(['kubelet', 'cni', 'busybox', 'nats', 'root', 'nft', 'ip'], 'a node beside a kubelet', () => {
  let lab: DifferentialLab;

  beforeAll(async () => {
    lab = new DifferentialLab(await ServersLab.create(2));
    await lab.start(images);
    for (const nodeName of Object.values(NODES)) {
      await lab.machines.sh(nodeName, 'mkdir /run/private; mount --make-private -t tmpfs tmpfs /run/private');
      const pods = Object.entries(cases).map(([name, { spec }]) => ({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, annotations: { note: 'a "b"' } },
        spec: { ...spec, nodeName },
      }));
      await lab.create(nodeName, [...objects, ...pods]);
    }
    for (const node of Object.values(NODES))
      await lab.sh(`kubectl wait -n ${node} pod/observed pod/chatty pod/agent --for condition=Ready --timeout 4m`);
  });
  afterAll(() => lab.destroy());

  /** Fails with the facts that only one node has, unless the difference is known. */
  async function compare(subject: string, observe: (node: string) => Promise<readonly string[]>): Promise<void> {
    const facts = await Promise.all([observe(NODES.nestor), observe(NODES.kubelet)]);
    const [ours, theirs] = [normalize(facts[0]), normalize(facts[1])];
    expect(theirs).not.toEqual([]);
    const differences = [
      ...theirs.filter((fact) => !ours.includes(fact)).map((fact) => `${subject} kubelet: ${fact}`),
      ...ours.filter((fact) => !theirs.includes(fact)).map((fact) => `${subject} nestor: ${fact}`),
    ];
    const known = [...Object.values(documented), ...incidental];
    expect(differences.filter((line) => !known.some((pattern) => pattern.test(line)))).toEqual([]);
  }

  const request = (node: string, path: string): Promise<string> => lab.read(`nodes/${node}/proxy/${path}`);

  it.each(Object.entries(cases))('has the same output, status and events for the pod %s', (name, { until }) =>
    compare(name, async (node) => {
      const facts = await eventually(async () => {
        const pod = JSON.parse(await lab.read(`namespaces/${node}/pods/${name}`)) as Pod;
        const events = await lab.read(`namespaces/${node}/events?fieldSelector=involvedObject.name=${name}`);
        const seen = statusAndEvents(pod, (JSON.parse(events) as { items: CoreEvent[] }).items);
        expect(seen).toContainEqual(expect.stringMatching(until));
        return seen;
      }, 90_000);
      return [...facts, ...(await lab.read(`namespaces/${node}/pods/${name}/log?container=main`)).split('\n')];
    }),
  );

  it('shows a DaemonSet the same host', () =>
    compare('host', async (node) => {
      const inPod = (name: string, args: string): Promise<string> =>
        lab.machines.sh(node, `nsenter --target $(pgrep -f '^sh -c .* # ${name}$') --all /bin/sh ${args}`);
      await inPod('chatty', "-c 'yes $(printf %01000d 0) | head -12000 >/proc/1/fd/1'");
      await eventually(() => inPod('agent', "-c 'ls /var/log/pods/*_chatty_*/main/0.log.*'"), 60_000);
      const { metadata } = await lab.get<Pod>(`pod observed -n ${node}`);
      return (await inPod('agent', `-s ${metadata?.uid} <test/peers/kubelet/differential-host.sh`)).split('\n');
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
});
