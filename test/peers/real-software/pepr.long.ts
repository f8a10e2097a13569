/** @needs root pepr */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Deployment, type Pod } from '#api';
import { type KubernetesObject, parseYamlDocuments } from '#machinery';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { container, idle } from '../../tools/pod-lab';
import { importImage } from './local-image';

const run = promisify(execFile);
const project = join(__dirname, 'pepr');
const image = 'local.test/pepr:1';

/** Runs `pepr build`, and resolves with the objects that it writes: certificates, RBAC, the controller and its webhooks. */
async function buildManifests(): Promise<object[]> {
  await run(process.execPath, ['node_modules/pepr/dist/cli.js', 'build', '--custom-image', image], { cwd: project });
  const text = await readFile(join(project, 'dist/pepr-module-pod-policy.yaml'), 'utf8');
  return (parseYamlDocuments(text) as KubernetesObject[]).map((object) => {
    if (object.kind !== 'Deployment') return object;
    const deployment = structuredClone(object) as Deployment;
    const controller = deployment.spec!.template.spec!.containers[0]!;
    // An imported image has no entry point. On a busy machine the probe and the CPU limit would end a slow start.
    Object.assign(controller, { command: ['node'], livenessProbe: undefined, resources: undefined });
    return { ...deployment, spec: { ...deployment.spec, replicas: 1 } };
  });
}

describe('a webhook made with Pepr', () => {
  const cluster = new NestorCluster({ runtime: 'native' }, 'v36');
  const createPod = async (name: string, more: object = {}): Promise<Pod> => {
    const spec = { terminationGracePeriodSeconds: 1, containers: [container('main', idle)], ...more };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'guarded' }, spec };
    return JSON.parse(await cluster.kubectlWith(JSON.stringify(pod), 'create', '-f', '-', '-o', 'json')) as Pod;
  };

  beforeAll(async () => {
    await cluster.up();
    await importImage(cluster, { name: image, program: process.execPath, modulesOf: project });
    await cluster.kubectl('create', 'namespace', 'guarded');
    const list = { apiVersion: 'v1', kind: 'List', items: await buildManifests() };
    await cluster.kubectlWith(JSON.stringify(list), 'apply', '-f', '-');
    await cluster.kubectl('-n', 'pepr-system', 'rollout', 'status', 'deployment/pepr-pod-policy', '--timeout=180s');
  }, 480_000);
  afterAll(() => cluster.purge());

  it('mutates a pod, which then runs', async () => {
    // The Service gets its endpoint a moment after the pod is ready.
    const { metadata } = await eventually(() => createPod('welcome'));
    expect(metadata?.labels).toEqual({ 'admitted-by': 'pepr' });
    await cluster.kubectl('-n', 'guarded', 'wait', '--for=condition=Ready', 'pod/welcome', '--timeout=120s');
  });

  it('denies a pod with its own message', async () => {
    await expect(createPod('unwelcome', { hostNetwork: true })).rejects.toThrow(
      /denied the request: hostNetwork is not allowed/,
    );
  });

  it('denies all pods while its controller is down', async () => {
    await cluster.kubectl('-n', 'pepr-system', 'delete', 'deployment/pepr-pod-policy', '--cascade=foreground');
    await expect(createPod('unchecked')).rejects.toThrow('failed calling webhook');
  });
});
