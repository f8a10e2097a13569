import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { Cluster, resources } from 'nestor/testing';
import { type ClosableObjectClient, createHttpClient, loadKubeconfig } from '#client';
import { diagnose, findVolumeProblems, formatCommand, type Step } from '#diagnosis';
import { gather } from '#diagnosis/gather';
import { systemClock } from '#machinery';
import { unlessRefused } from '#plans';
import { hasStaleStatus } from '#pods';
import { localPath } from '#volumes';
import { newPersistentVolume, newReplicatedVolume } from '#volumes/replicated';
import { findClaimProblems } from '../../../apps/server/src/reports/health/claim-problems';
import { applyAdoption } from '../../../apps/server/src/volumes/commands/adopt/apply';
import { collectAdoption } from '../../../apps/server/src/volumes/commands/adopt/collect';
import { planAdoption } from '../../../apps/server/src/volumes/commands/adopt/plan';
import { readClaimFacts } from '../../../apps/server/src/volumes/unclaimed/read-claim-facts';
import { type AdvisedUser, expectAdviceWorks, findPrintedCommand } from '../../tools/advice';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { binding, claim, deployment, ingress, object, service } from './manifests';

let cluster: Cluster;
let client: ClosableObjectClient;
let kubeconfig: string;
let empty: Awaited<ReturnType<Cluster['snapshot']>>;

/** Runs a line in a shell that has `nestor` and `kubectl`, and no cluster unless the line names one. */
async function shell(line: string): Promise<{ code: number | null; output: string }> {
  const folders = [join(__dirname, '../../../bin'), dirname(await kubectlPath('v36')), process.env['PATH']];
  // In CI, advised commands have a placeholder for the cluster.
  const env = { ...process.env, PATH: folders.join(':'), KUBECONFIG: '/dev/null', CI: '' };
  return new Promise((resolve) => {
    const child = execFile('sh', ['-c', line], { env, timeout: 60_000 }, (_, stdout, stderr) =>
      resolve({ code: child.exitCode, output: stdout + stderr }),
    );
  });
}

/** Commands wait in real time, so the cluster's clock goes on meanwhile. */
async function run(line: string): Promise<void> {
  let result: Awaited<ReturnType<typeof shell>> | undefined;
  void shell(line).then((ended) => (result = ended));
  while (result === undefined) {
    await cluster.advance('100ms');
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  expect(result).toMatchObject({ code: 0 });
}

const user: AdvisedUser = {
  async readProblems() {
    await cluster.advance('5s');
    const snapshot = await gather(client, { now: cluster.clock.now() });
    const ofClaims = findClaimProblems(await readClaimFacts(client)).map(({ problem }) => problem);
    return [...diagnose(snapshot), ...ofClaims];
  },
  take: ({ command }: Step) => run(formatCommand([...command, '--kubeconfig', kubeconfig])),
};

function statefulSet(name: string, image: string, nodeName?: string): object {
  const labels = { app: name };
  const nodeSelector = nodeName && { 'kubernetes.io/hostname': nodeName };
  const template = { metadata: { labels }, spec: { nodeSelector, containers: [{ name: 'main', image }] } };
  return object('apps/v1', 'StatefulSet', name, { spec: { selector: { matchLabels: labels }, template } });
}

const patch = (name: string, spec: object) =>
  client.patch(resources.deployments, { namespace: 'default', name }, 'strategic', { spec });
const withImage = (image: string) => ({ template: { spec: { containers: [{ name: 'main', image }] } } });
const cordon = (name: string) =>
  client.patch(resources.nodes, { namespace: '', name }, 'merge', { spec: { unschedulable: true } });

beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  kubeconfig = await cluster.writeKubeconfig();
  const access = await loadKubeconfig({ kubeconfig });
  client = createHttpClient({ ...access, clock: systemClock, random: Math.random, userAgent: 'test' });
  empty = await cluster.snapshot();
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});
afterEach(() => cluster.restore(empty));

describe('the advice of nestor why', () => {
  it("is printed with the user's flags, and sends a viewer to an administrator", async () => {
    await cluster.apply([
      deployment('web', {}, { serviceAccountName: 'robot' }),
      object('v1', 'ServiceAccount', 'viewer'),
      binding('view', { kind: 'ServiceAccount', namespace: 'default', name: 'viewer' }),
    ]);
    const printing: AdvisedUser = {
      ...user,
      async take(step) {
        const viewer = await cluster.writeKubeconfig(
          await cluster.kubeconfigFor({ namespace: 'default', name: 'viewer' }),
        );
        const forViewer = await shell(`nestor why --kubeconfig ${viewer}`);
        expect(forViewer.output).toContain('(ask an administrator): kubectl create serviceaccount robot -n default\n');
        expect(forViewer.output).toMatch(/Not checked.*RBAC/);
        await run(findPrintedCommand((await shell(`nestor why --kubeconfig ${kubeconfig}`)).output, step));
      },
    };
    await expectAdviceWorks(printing, 'service-account-missing', 'create-service-account');
  });

  it('resumes a paused rollout', async () => {
    await cluster.apply(deployment('web'));
    await cluster.waitFor('deployment/web', 'Available');
    await patch('web', { paused: true, ...withImage('app:2') });
    await expectAdviceWorks(user, 'rollout-paused', 'resume-rollout');
  });

  it('starts a stopped Compose service', async () => {
    const composeService = (name: string, replicas: number, more: object) => {
      const labels = { 'compose.nestor.dev/project': 'shop', 'compose.nestor.dev/service': name };
      const template = { metadata: { labels }, spec: { containers: [{ name, image: 'app:1' }] } };
      const metadata = { name, labels, annotations: { 'compose.nestor.dev/digest': '1', ...more } };
      return object('apps/v1', 'Deployment', name, {
        metadata,
        spec: { replicas, selector: { matchLabels: labels }, template },
      });
    };
    await cluster.apply([
      composeService('db', 0, { 'compose.nestor.dev/stopped': '1' }),
      composeService('web', 1, { 'compose.nestor.dev/depends-on': 'db' }),
    ]);
    await expectAdviceWorks(user, 'compose-service-stopped', 'start-compose-service');
  });

  it('undoes a rollout whose pods take too long', async () => {
    await cluster.apply(deployment('web'));
    await cluster.waitFor('deployment/web', 'Available');
    await patch('web', {
      progressDeadlineSeconds: 5,
      template: { metadata: { annotations: { 'nestor.dev/fake-start-delay': '1h' } } },
    });
    await expectAdviceWorks(user, 'rollout-stuck', 'undo-rollout');
  });

  it('frees a StatefulSet that waits for a pod of its old template', async () => {
    await cluster.apply(statefulSet('db', 'db:missing'));
    await cluster.advance('5s');
    await cluster.apply(statefulSet('db', 'db:1'));
    await expectAdviceWorks(user, 'statefulset-rollout-blocked', 'delete-pod');
  });

  it('replaces the pod of a StatefulSet on a machine that is off', async () => {
    await cluster.apply(statefulSet('db', 'db:1', 'node-2'));
    await cluster.waitFor('pod/db-0', 'Ready');
    await cluster.stopNode('node-2');
    await cluster.advance('7m');
    await expectAdviceWorks(user, 'statefulset-pod-stranded', 'force-delete-pod');
  });

  it('uncordons a node for a pod that waits', async () => {
    await Promise.all([cordon('node-1'), cordon('node-2')]);
    await cluster.apply(deployment('web'));
    await expectAdviceWorks(user, 'nodes-cordoned', 'uncordon-node');
  });

  it('names inspections that work', async () => {
    const usesClaim = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] };
    await cluster.apply([
      object('v1', 'LimitRange', 'small', {
        spec: { limits: [{ type: 'Container', max: { cpu: '1' }, default: { cpu: '10m' } }] },
      }),
      deployment('large', { resources: { limits: { cpu: '2' } } }),
      deployment('picky', {}, { nodeSelector: { disk: 'ssd' } }),
      claim({ storageClassName: 'fast' }),
      deployment('db', {}, usesClaim),
      deployment('web'),
      service('typo', { selector: { app: 'wbe' } }),
      service('web'),
      ingress('shop.example', 'web', 80, { ingressClassName: 'other' }),
    ]);
    await expectAdviceWorks(user, 'limit-range-violated', 'describe-limit-ranges');
    await expectAdviceWorks(user, 'node-selector-unmatched', 'list-node-labels');
    await expectAdviceWorks(user, 'storage-class-missing', 'list-storage-classes');
    await expectAdviceWorks(user, 'selector-matches-nothing', 'list-pod-labels');
    await expectAdviceWorks(user, 'ingress-class-missing', 'list-ingress-classes');
  });

  it('reads the log of a container that crashes, also after it has restarted', async () => {
    const annotations = { 'nestor.dev/fake-exit-after': '20s', 'nestor.dev/fake-exit-code': '1' };
    await cluster.apply(deployment('web'));
    await patch('web', { template: { metadata: { annotations } } });
    await expectAdviceWorks(user, 'container-crashes', 'read-container-log');
    await expectAdviceWorks(user, 'container-crashes', 'read-previous-log');
  });

  it('sends a user who cannot read nodes to the diagnosis of the whole cluster', async () => {
    await cluster.stopNode('node-1');
    await cluster.stopNode('node-2');
    await cluster.advance('1m');
    await cluster.apply(deployment('web'));
    const member: AdvisedUser = {
      async readProblems() {
        await cluster.advance('5s');
        const { objects, listed, ...rest } = await gather(client, { now: cluster.clock.now() });
        const isNoNode = ({ kind }: { kind?: string }) => kind !== 'Node';
        return diagnose({ ...rest, objects: objects.filter(isNoNode), listed: listed.filter(isNoNode) });
      },
      async take({ command }) {
        const { output } = await shell(formatCommand([...command, '--kubeconfig', kubeconfig]));
        expect(output.match(/^CRITICAL node\/\S+/gm)).toEqual(['CRITICAL node/node-1:', 'CRITICAL node/node-2:']);
      },
    };
    await expectAdviceWorks(member, 'nodes-refuse-pods', 'diagnose-cluster');
  });
});

describe('a pod that was not ready when its node fell silent', () => {
  it('has an unknown state until the node returns, also for a user who may not read nodes', async () => {
    const readiness = { readinessProbe: { exec: { command: ['false'] }, initialDelaySeconds: 3600 } };
    await cluster.apply([
      deployment('web', readiness, { nodeName: 'node-2' }),
      object('v1', 'ServiceAccount', 'viewer'),
      binding('view', { kind: 'ServiceAccount', namespace: 'default', name: 'viewer' }),
    ]);
    await cluster.advance('5s');
    const viewer = await cluster.writeKubeconfig(await cluster.kubeconfigFor({ namespace: 'default', name: 'viewer' }));
    const why = () => shell(`nestor why deployment/web --no-inspect --kubeconfig ${viewer}`);
    await cluster.stopNode('node-2');
    expect(await why()).toMatchObject({ code: 2, output: expect.stringContaining('The state is unknown') as string });
    await cluster.advance('1m');
    expect(await why()).toMatchObject({ code: 1, output: expect.stringContaining('node-2 is not ready') as string });
    await cluster.startNode('node-2');
    await cluster.advance('10s');
    const { items } = await client.list(resources.pods, { namespace: 'default' });
    expect(items.map(hasStaleStatus)).toEqual([false]);
  });
});

describe('the advice about data on a disk', () => {
  /** No agent runs this node, so its record of volumes stays as the test has written it. */
  async function addDisk(records: object): Promise<void> {
    const annotations = { [localPath.records]: JSON.stringify(records), [localPath.directory]: '/volumes' };
    const status = { conditions: [{ type: 'Ready', status: 'True' }] };
    await client.create(resources.nodes, { metadata: { name: 'disk', annotations }, status });
  }

  it('keeps data whose claim is not recorded', async () => {
    await addDisk({ 'pvc-123456': {} });
    await expectAdviceWorks(user, 'volume-of-unknown-claim', 'adopt-volume-as');
  });

  it('lists the volumes if no machine with a copy is ready', async () => {
    const volume = newReplicatedVolume(newPersistentVolume('pvc-1', {}, {}), {
      claim: 'default/data',
      primary: 'gone',
    });
    const ofVolume: AdvisedUser = {
      ...user,
      readProblems: async () =>
        findVolumeProblems(volume, { isReady: () => false, now: Date.now(), lineage: undefined }),
    };
    await expectAdviceWorks(ofVolume, 'volume-no-copy-available', 'list-volumes');
  });

  it('completes an adoption that was interrupted', async () => {
    await addDisk({ 'pvc-123456': { claim: { name: 'default/data', uid: 'former' }, size: '1Gi' } });
    const plan = unlessRefused(planAdoption(await collectAdoption(client, { volume: 'pvc-123456' })));
    await applyAdoption(client, { ...plan, steps: ['record'] });
    await expectAdviceWorks(user, 'volume-adoption-unfinished', 'adopt-volume');
  });
});
