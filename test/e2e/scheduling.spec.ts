import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Pod, type PodSpec, type ReplicaSet } from '#api';
import { compareText } from '#machinery';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';

const configuration = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: default-scheduler
  - schedulerName: patient
    plugins: { postFilter: { disabled: [{ name: DefaultPreemption }] } }
`;
const RESOURCE = 'example.com/fakecpu';

/** Uses kubectl with simulated pods, as upstream's conformance tests of preemption do. */
describe('the scheduler', () => {
  const folder = mkdtempSync(join(tmpdir(), 'nestor-e2e-scheduler-'));
  const schedulerConfig = join(folder, 'scheduler.yaml');
  const cluster = new NestorCluster({ runtime: 'fake', schedulerConfig });
  const kubectl = (command: string, ...more: string[]): Promise<string> =>
    cluster.kubectl(...command.split(' '), ...more);
  const create = (object: object): Promise<string> => cluster.kubectlWith(JSON.stringify(object), 'create', '-f', '-');
  const get = async <T>(what: string): Promise<T> => JSON.parse(await kubectl(`get ${what} -o json`)) as T;
  const containers = (amount: number): PodSpec['containers'] => {
    const resources = { requests: { [RESOURCE]: String(amount) }, limits: { [RESOURCE]: String(amount) } };
    return [{ name: 'main', image: 'image:1', resources }];
  };
  const pod = (name: string, spec: Partial<PodSpec>): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers: containers(500), ...spec },
  });

  beforeAll(async () => {
    writeFileSync(schedulerConfig, configuration);
    await cluster.up();
    await kubectl('wait --for=condition=Ready node --all --timeout=20s');
    for (const value of [1, 2, 3, 4]) await kubectl(`create priorityclass p${value} --value=${value}`);
    // The node agent makes it allocatable, as the kubelet does.
    const patch = JSON.stringify({ status: { capacity: { [RESOURCE]: '1000' } } });
    const [node = ''] = (await kubectl('get nodes -o name')).trim().split('\n');
    await kubectl(`patch ${node} --subresource=status -p`, patch);
  });
  afterAll(async () => {
    await cluster.purge();
    for (const path of [cluster.home, folder]) rmSync(path, { recursive: true, force: true });
  });

  it('evicts exactly as many less important pods as necessary, and keeps their replacements from the free place', async () => {
    for (const [index, amount] of [200, 300, 450].entries()) {
      const name = `rs${index + 1}`;
      const labels = { app: name };
      const template = {
        metadata: { labels },
        spec: { containers: containers(amount), priorityClassName: `p${index + 1}` },
      };
      const spec = { replicas: 1, selector: { matchLabels: labels }, template };
      const replicaSet: ReplicaSet = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: { name }, spec };
      await create(replicaSet);
      await kubectl(`wait --for=jsonpath={.status.availableReplicas}=1 --timeout=30s replicaset/${name}`);
    }
    await create(pod('patient', { priorityClassName: 'p4', schedulerName: 'patient' }));
    await create(pod('urgent', { priorityClassName: 'p4' }));
    await kubectl('wait --for=condition=Ready --timeout=60s pod/urgent');
    const preempted = await kubectl(
      'get events --field-selector reason=Preempted -o',
      'jsonpath={.items[*].involvedObject.name}',
    );
    expect(
      preempted
        .split(' ')
        .map((name) => name.split('-')[0])
        .sort(compareText),
    ).toEqual(['rs1', 'rs2']);
    await eventually(async () => {
      for (const name of ['rs1', 'rs2']) {
        const { items } = await get<{ items: Pod[] }>(`pods -l app=${name}`);
        expect(items.map(({ status }) => [status?.phase, status?.conditions?.[0]?.reason])).toEqual([
          ['Pending', 'Unschedulable'],
        ]);
      }
    });
    expect(await kubectl('describe pod patient')).toContain(
      `0/1 nodes are available: 1 Insufficient ${RESOURCE}. no new claims`,
    );
    expect((await get<Pod>('pod/urgent')).status?.nominatedNodeName).toBeUndefined();
    await kubectl('delete pod urgent patient');
  });

  it('schedules a pod only after its scheduling gates are removed', async () => {
    await create(
      pod('gated', {
        containers: [{ name: 'main', image: 'image:1' }],
        schedulingGates: [{ name: 'example.com/quota' }],
      }),
    );
    expect(await kubectl('get pod gated')).toContain('SchedulingGated');
    await kubectl('patch pod gated --type=json -p', '[{"op":"remove","path":"/spec/schedulingGates"}]');
    await kubectl('wait --for=condition=Ready --timeout=20s pod/gated');
  });
});
