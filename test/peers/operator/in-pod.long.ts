/** @needs root */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Deployment } from '#api';
import { type KubernetesObject, parseYamlDocuments } from '#machinery';
import { importImage } from '../real-software/local-image';
import { buildExample } from './build-example';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';

const root = join(__dirname, '../../..');
const example = join(root, 'examples/operator');
const image = 'local.test/site-operator:1';

/** An imported image has no command. On a busy machine the liveness probe would end a slow start. */
function withCommand(object: KubernetesObject): KubernetesObject {
  const container = (object as Deployment).spec?.template?.spec?.containers[0];
  const command = ['node', '/app/node_modules/example/main.js'];
  if (container !== undefined) Object.assign(container, { command, livenessProbe: undefined });
  return object;
}

describe('the example operator in pods, with its generated manifests', () => {
  const cluster = new NestorCluster({ runtime: 'native' }, 'v36');
  const inOwnNamespace = (...args: string[]) => cluster.kubectl('-n', 'site-operator', ...args);
  let directory: string;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'nestor-operator-'));
    await Promise.all([cluster.up(), buildExample('operator', 'operator', ['zod'], directory)]);
    await importImage(cluster, { name: image, program: process.execPath, modulesOf: directory });
    const module = join(directory, 'node_modules/example/operator.js');
    const { stdout } = await cluster.nestor('operator', 'manifests', module, '--image', image, '--replicas', '2');
    const items = (parseYamlDocuments(stdout) as KubernetesObject[]).map(withCommand);
    await cluster.kubectlWith(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }), 'apply', '-f', '-');
    await inOwnNamespace('rollout', 'status', 'deployment/site-operator', '--timeout=120s');
  }, 480_000);

  afterAll(async () => {
    await cluster.purge();
    await rm(directory, { recursive: true, force: true });
  });

  it('admits and reconciles a Site, and lacks no permission', async () => {
    // The Service gets its endpoints a moment after the pods are ready.
    await eventually(() => cluster.kubectl('apply', '-f', join(example, 'site.yaml')));
    await cluster.kubectl('wait', '--for=jsonpath={.status.url}', 'site/hello', '--timeout=60s');
    expect(await cluster.kubectl('get', 'site/hello', 'deployment/hello', '-o', 'yaml')).toContain(
      'example.com/created-by',
    );
    const log = await inOwnNamespace('logs', '-l', 'app.kubernetes.io/name=site-operator', '--tail=-1');
    expect(log).toContain('became leader');
    expect(log).not.toMatch(/forbidden|missing permission/);
  });

  it('may not read other Secrets', async () => {
    const as = '--as=system:serviceaccount:site-operator:site-operator';
    await expect(inOwnNamespace('get', 'secrets', as)).rejects.toThrow('cannot list resource "secrets"');
  });
});
