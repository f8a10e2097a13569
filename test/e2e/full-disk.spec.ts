/** @needs root */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Pod, type Volume } from '#api';
import { type Problem } from '#diagnosis';
import { type AdvisedUser, expectAdviceWorks, parseProblems } from '../tools/advice';
import { eventually } from '../tools/eventually';
import { KubernetesApi } from '../tools/kubernetes-api';
import { NestorCluster } from '../tools/nestor';
import { container, PodLab } from '../tools/pod-lab';
import { onlyInLongRun } from '../tools/run-settings';

const MiB = 2 ** 20;
const sleep = 'sleep 9999';
const claimSpec = (storage: string) => ({ accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } });

jest.setTimeout(120_000);

// The disk has 600 MiB, so its threshold is 90 MiB, and it is low below 180 MiB.
describe('a node whose disk one workload fills', () => {
  const disk = mkdtempSync(join(tmpdir(), 'nestor-e2e-'));
  // A node with a reservation treats its disk as a server does.
  const env = { SYSTEM_RESERVED: 'pid=1', ENFORCE_NODE_ALLOCATABLE: 'none' };
  const cluster = new NestorCluster({ runtime: 'native', home: join(disk, 'data'), env });
  let api: KubernetesApi;
  let lab: PodLab;

  const freeBytes = (): number => statfsSync(disk).bavail * statfsSync(disk).bsize;
  const fillUpTo = (leftMiB: number): string => `head -c ${freeBytes() - leftMiB * MiB} /dev/zero`;
  const podWith = (name: string, script: string, volume: Partial<Volume>): Pod =>
    lab.pod(name, [container('main', script, { volumeMounts: [{ name: 'd', mountPath: '/d' }] })], {
      volumes: [{ name: 'd', ...volume }],
    });
  const expectPhases = (app: string, ...phases: string[]): Promise<void> =>
    eventually(async () => {
      const found = await cluster.kubectl('get', 'pods', '-l', `app=${app}`, '-o=jsonpath={.items[*].status.phase}');
      expect(found.split(' ').sort()).toEqual(phases);
    }, 60_000);
  const expectEvent = (reason: string, text: string): Promise<void> =>
    eventually(async () => {
      expect(await cluster.kubectl('get', 'events', `--field-selector=reason=${reason}`)).toContain(text);
    }, 60_000);

  async function causes(): Promise<Problem[]> {
    const why = cluster.nestor('why', '--kubeconfig', cluster.kubeconfig, '-o', 'json');
    const { stdout } = await why.catch((error: unknown) => error as { stdout: string });
    return parseProblems(stdout);
  }

  async function deploy(app: string, script: string, volume: Partial<Volume>): Promise<void> {
    const template = { metadata: { labels: { app } }, spec: podWith(app, `${script}; ${sleep}`, volume).spec };
    const spec = { selector: { matchLabels: { app } }, template };
    await lab.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: app }, spec });
  }

  async function createClaim(name: string, size: string): Promise<Partial<Volume>> {
    await lab.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec: claimSpec(size) });
    return { persistentVolumeClaim: { claimName: name } };
  }

  beforeAll(async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=600m,nr_inodes=20000', 'nestor-e2e', disk]);
    await cluster.up();
    api = await KubernetesApi.connect(cluster);
    lab = new PodLab(cluster, api);
    await lab.apply(lab.pod('bystander', [container('main', sleep)]));
    await lab.ready('bystander');
  });
  afterEach(async () => {
    await cluster.kubectl('delete', 'deployments,pvc', '--all');
    await eventually(async () => expect(freeBytes()).toBeGreaterThan(200 * MiB), 30_000);
    expect((await lab.status('bystander')).phase).toBe('Running');
  });
  afterAll(async () => {
    api?.close();
    await cluster.purge().finally(() => execFileSync('umount', ['-l', disk]));
    rmSync(disk, { recursive: true });
  });

  it('names a claim beyond its size, stops its writer, and starts it again when files are deleted', async () => {
    const volume = await createClaim('uploads', '1Mi');
    await deploy('export', `head -c ${2 * MiB} /dev/zero > /d/file`, volume);
    await expectEvent('BeyondSize', 'default/uploads of 1.0 MiB holds 2.0 MiB');
    expect(await causes()).toMatchObject([{ id: 'claim-beyond-size', severity: 'warning' }]);

    await cluster.kubectl('exec', 'deploy/export', '--', 'sh', '-c', `${fillUpTo(60)} >> /d/file 2>&1 &`);
    await expectEvent('FailedMount', 'the pods that write to the claim are stopped');
    await expectPhases('export', 'Failed', 'Pending');
    expect(await causes()).toMatchObject([{ id: 'claim-beyond-size', severity: 'critical' }]);

    await lab.apply(podWith('clean', `rm /d/file; ${sleep}`, volume));
    await expectPhases('export', 'Failed', 'Running');
    await cluster.kubectl('delete', 'pod/clean');
  });

  onlyInLongRun(() => {
    it('advises a command that expands a claim beyond its size', async () => {
      await deploy('tight', `head -c ${3 * MiB} /dev/zero > /d/file`, await createClaim('tight', '2Mi'));
      const user: AdvisedUser = { readProblems: causes, take: ({ command }) => cluster.kubectl(...command.slice(1)) };
      await expectAdviceWorks(user, 'claim-beyond-size', 'grow-claim', { limitMs: 60_000 });
    });

    it('stops the writer above the threshold, and starts it again when its claim is expanded', async () => {
      await deploy('grown', `[ -e /d/file ] || ${fillUpTo(140)} > /d/file`, await createClaim('grown', '1Mi'));
      await expectEvent('FailedMount', 'default/grown');
      await createClaim('grown', '1Gi');
      await expectPhases('grown', 'Failed', 'Running');
    });

    it.each([
      ['bytes', () => `${fillUpTo(0)} > /d/file`],
      ['inodes', () => 'i=0; while true > /d/$i; do i=$((i+1)); done'],
    ])('stops the writer of a claim within its size that takes all %s', async (name, script) => {
      await deploy(name, script(), await createClaim(name, '1Ti'));
      await expectEvent('StoppedOnFullDisk', `default/${name}`);
      await expectPhases(name, 'Failed', 'Pending');
      expect(await causes()).toContainEqual(expect.objectContaining({ id: 'claim-fills-disk' }));
    });

    it.each([
      ['empty-dir', 'FILL > /d/file'],
      ['crashed-container', '[ -e /d/ran ] || { touch /d/ran; FILL > /file; exit 1; }'],
      ['termination-log', 'FILL > /dev/termination-log'],
      ['deleted-file', 'exec 3> /file; rm /file; FILL >&3'],
      ['ephemeral-claim', 'FILL > /d/file'],
    ])('frees the space of a pod, and delays its replacement: %s', async (name, script) => {
      const ephemeral = { volumeClaimTemplate: { spec: claimSpec('1Mi') } };
      await deploy(
        name,
        script.replace('FILL', fillUpTo(60)),
        name.endsWith('claim') ? { ephemeral } : { emptyDir: {} },
      );
      await expectEvent('DiskBackOff', name);
      await eventually(async () => expect(freeBytes()).toBeGreaterThan(200 * MiB));
    });
  });
});
