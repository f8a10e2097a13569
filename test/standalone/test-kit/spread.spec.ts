import { type Deployment, type Node, resources } from '#api';
import { cordon } from '#client';
import { ReplicaMover } from '#diagnosis/spread';
import { type DeepReadonly } from '#machinery';
import { isPodActive } from '#pods';
import { Cluster } from '../../../apps/test-kit';

const PATIENCE_MS = 60_000;
const web = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: main, image: web }] }`;

const isTainted = ({ spec }: DeepReadonly<Node>) =>
  spec?.taints?.some(({ key }) => key === 'nestor.dev/spreading') === true;

jest.setTimeout(2 * PATIENCE_MS);

describe('moving three replicas without a budget off one node', () => {
  let cluster: Cluster;
  const listPods = async () =>
    (await cluster.client.list(resources.pods, { namespace: 'default' })).items.filter(isPodActive);
  const cordonOthers = (isCordoned: boolean) =>
    Promise.all(cluster.nodes.slice(1).map((node) => cordon(cluster.client, node, isCordoned)));

  async function spread(
    timeoutMs: number,
    signal = new AbortController().signal,
    pods?: Awaited<ReturnType<typeof listPods>>,
  ): Promise<void> {
    const ref = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'default', name: 'web' };
    const workload = {
      ref,
      node: cluster.nodes[0]!,
      pods: pods ?? (await listPods()),
      generation: 1,
      minReadySeconds: 0,
      otherMachines: 2,
    };
    await new ReplicaMover(cluster.client, workload, timeoutMs, signal, () => undefined).spread();
  }

  beforeEach(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    await cordonOthers(true);
    await cluster.apply(web);
    await cluster.waitFor<Deployment>('deployment/web', ({ status }) => status?.readyReplicas === 3);
  });
  afterEach(async () => {
    await cluster.stop();
  });

  it('ends with one replica on each node', async () => {
    await cordonOthers(false);
    for (const node of cluster.nodes) await cluster.waitFor<Node>(`node/${node}`, ({ spec }) => !spec?.taints?.length);
    await spread(PATIENCE_MS);
    expect(new Set((await listPods()).map(({ spec }) => spec?.nodeName))).toEqual(new Set(cluster.nodes));
  });

  it('evicts nothing while a replica is not ready', async () => {
    await cluster.setPodReady('deployment/web', false);
    const before = (await listPods()).map(({ metadata }) => metadata?.uid);
    await expect(spread(1)).rejects.toThrow('waiting for 3 available replicas');
    expect((await listPods()).map(({ metadata }) => metadata?.uid)).toEqual(before);
  });

  it('stops when the workload is scaled meanwhile', async () => {
    const ended = spread(PATIENCE_MS).catch(String);
    await cluster.waitFor<Node>(`node/${cluster.nodes[0]}`, isTainted);
    await cluster.apply(web.replace('replicas: 3', 'replicas: 1'));
    expect(await ended).toContain('scaled or changed meanwhile');
  });

  it('evicts no pod with a claim under the taint of another run, and leaves that taint', async () => {
    const node = cluster.nodes[0]!;
    const before = await listPods();
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const pods = before.map((pod) => ({ ...pod, spec: { ...pod.spec!, volumes } }));
    const key = { namespace: '', name: node };
    const taints = [{ key: 'nestor.dev/spreading', value: 'other', effect: 'NoSchedule' }];
    await cluster.client.patch(resources.nodes, key, 'merge', { spec: { taints } });
    await expect(spread(PATIENCE_MS, undefined, pods)).rejects.toThrow('another nestor spread');
    expect(isTainted(await cluster.client.get(resources.nodes, key))).toBe(true);
    expect(await listPods()).toEqual(before);
  });

  it('removes its taint when it is interrupted, and keeps a cordon that was set meanwhile', async () => {
    const [name, interruption] = [cluster.nodes[0]!, new AbortController()];
    const ended = spread(PATIENCE_MS, interruption.signal).catch(String);
    await cluster.waitFor<Node>(`node/${name}`, isTainted);
    await cordon(cluster.client, name, true);
    interruption.abort(new Error('interrupted'));
    expect(await ended).toContain('interrupted');
    const node = await cluster.client.get(resources.nodes, { namespace: '', name });
    expect([isTainted(node), node.spec?.unschedulable]).toEqual([false, true]);
  });
});
