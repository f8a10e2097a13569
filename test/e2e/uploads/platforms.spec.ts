/** @needs root docker */
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Pod, resources } from '#api';
import { pauseCode, staticElf } from '#images';
import { readPins } from '#images/pins';
import { UploadsClient } from '#images/uploads';
import { type DeepReadonly } from '#machinery';
import { FakeRegistry } from '../../engine/runtime/images/fake-registry';
import { digestOf, imageOf, indexOf, makeTar, mediaTypes, saveWithIndex } from '../../engine/runtime/images/made-image';
import { StoreLab } from '../../engine/runtime/images/store-lab';
import { eventually } from '../../tools/eventually';
import { GatewaysLab } from './gateways-lab';
import { configOf, layerOf } from './layers';
import { startNode } from './node';

const image = `nestor-test-platforms-${process.pid}`;
const variantsOf = (text: string) => ({
  arm64: imageOf([layerOf(`${text} for arm64`)], {}, 'arm64'),
  amd64: imageOf([layerOf(`${text} for amd64`)], {}, 'amd64'),
});

describe('the platforms of images, uploaded by a user who may not list nodes', () => {
  let lab: GatewaysLab;
  let stores: StoreLab;
  let registry: FakeRegistry;
  let namespace: string;
  let folder: string;

  beforeAll(async () => {
    [lab, stores, registry] = [new GatewaysLab(), new StoreLab(), await FakeRegistry.start()];
    registry.twist = ({ url }, response) => url === '/v2/' && response.end('{}').writableEnded;
    const base = variantsOf('base');
    for (const [tag, variant] of Object.entries(base)) registry.put(image, tag, variant);
    registry.putManifest(image, 'only-amd64', indexOf({ amd64: base.amd64 }), mediaTypes.index);
    registry.putManifest(image, 'both', indexOf(base), mediaTypes.index);
  });
  beforeEach(async () => {
    await lab.startAll();
    namespace = (await lab.client.create(resources.namespaces, { metadata: { generateName: 'a-' } })).metadata!.name!;
    await lab.client.create(resources.serviceAccounts, { metadata: { namespace, name: 'default' } });
    await lab.client.create(resources.roleBindings, {
      metadata: { namespace, name: 'ann' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'nestor:image-uploader' },
      subjects: [{ kind: 'User', name: 'ann' }],
    });
    const { server, ca } = lab.access(0);
    const kubeconfig = {
      clusters: [{ name: 'prod', cluster: { server, 'certificate-authority-data': btoa(String(ca)) } }],
      users: [{ name: 'ann', user: { token: 'ann' } }],
      contexts: [{ name: 'prod', context: { cluster: 'prod', user: 'ann', namespace } }],
    };
    folder = mkdtempSync(join(lab.directory, 'laptop-'));
    writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(kubeconfig));
  });
  afterAll(async () => {
    const filters = [`--filter=label=${image}`, `${registry.host}/${image}`];
    await Promise.all([lab.destroy(), stores.remove(), registry.stop()]);
    const list = (filter: string) => execFileSync('docker', ['images', '-q', filter], { encoding: 'utf8' });
    const ids = new Set(filters.map(list).join('').match(/\w+/g));
    if (ids.size > 0) execFileSync('docker', ['rmi', '--force', ...ids]);
  });

  async function setNodes(...architectures: string[]): Promise<void> {
    await lab.client.raw({ method: 'DELETE', path: '/api/v1/nodes' });
    for (const architecture of architectures) {
      const status = { nodeInfo: { architecture } as never };
      await lab.client.create(resources.nodes, { metadata: { name: architecture }, status });
    }
    const client = new UploadsClient(lab.access(0, 'ann'), namespace);
    await eventually(async () => {
      expect((await client.commit({})).platforms.map(({ architecture }) => architecture)).toEqual(architectures);
    });
  }

  async function nestor(...args: string[]): Promise<string> {
    const env = { ...process.env, KUBECONFIG: join(folder, 'kubeconfig'), NESTOR_HOME: join(folder, 'home') };
    const command = [join(__dirname, '../../../bin/nestor'), ...args, '--context=prod'];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { cwd: folder, env });
    return stdout + stderr;
  }
  const writeDockerfile = (tag: string): void =>
    writeFileSync(join(folder, 'Dockerfile'), `FROM ${registry.host}/${image}:${tag}\nLABEL ${image}=1\n`);
  function build(baseTag: string, ...flags: string[]): Promise<string> {
    writeDockerfile(baseTag);
    return nestor('image', 'build', '--no-restart', '-t', image, ...flags);
  }
  async function load(archive: Promise<Buffer>): Promise<string> {
    writeFileSync(join(folder, 'image.tar'), await archive);
    return nestor('image', 'load', 'image.tar');
  }
  const createPod = () =>
    lab.client.create(resources.pods, {
      metadata: { namespace, generateName: 'app-' },
      spec: { containers: [{ name: 'main', image }], nodeName: 'one' },
    });

  /** The file of the image that a node of this architecture gets for the pod. */
  async function fetchOn(value: 'x64' | 'arm64', pod?: DeepReadonly<Pod>): Promise<string> {
    const { arch } = process;
    Object.defineProperty(process, 'arch', { value });
    try {
      const run = await startNode(lab, stores);
      return await run(pod ?? (await createPod()), image);
    } finally {
      Object.defineProperty(process, 'arch', { value: arch });
    }
  }
  const fetchOnBoth = async (pod?: DeepReadonly<Pod>) => [await fetchOn('x64', pod), await fetchOn('arm64', pod)];

  it('builds for ARM nodes, and for both platforms once another node has joined', async () => {
    await setNodes('arm64');
    await build('both');
    expect(await fetchOn('arm64')).toBe('base for arm64');
    await setNodes('amd64', 'arm64');
    await expect(fetchOn('x64')).rejects.toThrow('no match for platform linux/amd64: it is for linux/arm64');
    await build('both');
    expect(await fetchOnBoth()).toEqual(['base for amd64', 'base for arm64']);
  });

  it('builds for the platforms of --platform before such nodes exist', async () => {
    await setNodes('amd64');
    await build('both', '--platform=linux/arm64/v8,linux/amd64');
    const listed: unknown = JSON.parse(await nestor('image', 'ls', '-o', 'json'));
    expect(listed).toMatchObject([{ platforms: ['linux/amd64', 'linux/arm64'] }]);
  });

  it('builds a Compose project for all nodes', async () => {
    await setNodes('amd64', 'arm64');
    writeDockerfile('both');
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services: { web: { build: '.', image } } }));
    await nestor('compose', 'build', '--namespace', namespace);
    expect(await fetchOnBoth()).toEqual(['base for amd64', 'base for arm64']);
  });

  it("deploys a Compose project's own build after a colleague's upload, and leaves no temporary tag", async () => {
    await setNodes('amd64');
    await lab.client.create(resources.roleBindings, {
      metadata: { namespace, name: 'deployer' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'ann' }],
    });
    writeDockerfile('both');
    // The lab has no controllers, so the service has no replica to wait for.
    const web = { build: '.', image, restart: 'always', scale: 0 };
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services: { web } }));
    const key = { namespace, name: 'web' };
    const up = () => nestor('compose', 'up', '--namespace', namespace, '--wait-timeout=20');
    const deployed = async () => [
      ...readPins((await lab.client.get(resources.deployments, key)).spec?.template).values(),
    ];
    await up();
    const own = await deployed();

    await load(saveWithIndex(`${image}:latest`, variantsOf('colleague')));
    expect(await up()).toContain('Service web unchanged');
    await load(saveWithIndex(`${image}:latest`, variantsOf('colleague')));
    await lab.client.patch(resources.deployments, key, 'merge', {
      spec: { template: { metadata: { annotations: { restarted: 'now' } } } },
    });
    expect(await deployed()).toEqual([digestOf(variantsOf('colleague').amd64.config)]);
    expect(await up()).toContain('Service web updated');
    expect(await deployed()).toEqual(own);
    expect(execFileSync('docker', ['images', '-q', 'nestor.local/building'], { encoding: 'utf8' })).toBe('');
  });

  it('uploads nothing if the builder fails for one platform, and names the way out', async () => {
    await setNodes('amd64', 'arm64');
    await expect(build('only-amd64')).rejects.toThrow(/To build for linux\/arm64, .*--platform/);
    expect(lab.blobs(0, namespace)).toEqual([]);
    expect(await build('only-amd64', '--platform=linux/amd64')).toContain('node selector kubernetes.io/arch=amd64');
  });

  it("takes the nodes' platform from the archive of an ARM laptop, if it was saved", async () => {
    const variants = variantsOf('one');
    await setNodes('amd64');
    await expect(load(saveWithIndex(`${image}:latest`, variants, [variants.arm64]))).rejects.toThrow(
      'the image is for linux/arm64, but the nodes are linux/amd64',
    );
    expect(await load(saveWithIndex(`${image}:latest`, variants))).toContain('sent 1 of 1 layers');
    expect(await fetchOn('x64')).toBe('one for amd64');
  });

  it('warns of an image whose label contradicts the programs of its base image', async () => {
    await setNodes('amd64', 'arm64');
    const program = { name: 'sh', content: staticElf('x64', pauseCode('x64')) };
    const base = await makeTar([{ name: 'empty' }, { name: 'large', content: Buffer.alloc(2 ** 21) }, program]);
    const output = await load(
      saveWithIndex(`${image}:latest`, { amd64: imageOf([base]), arm64: imageOf([base], {}, 'arm64') }),
    );
    expect(output.match(/may not start.*/g)).toEqual([
      'may not start: its programs are for amd64; use a base image that exists for arm64',
    ]);
  });

  it('keeps all platforms of a pinned version on all servers, when only one platform changes', async () => {
    await setNodes('amd64', 'arm64');
    await load(saveWithIndex(`${image}:latest`, variantsOf('one')));
    const pinned = await createPod();
    const changed = saveWithIndex(`${image}:latest`, { ...variantsOf('one'), arm64: variantsOf('two').arm64 });
    expect(await load(changed)).toContain('sent 1 of 2 layers');
    await eventually(() => expect(lab.blobs(2, namespace)).toHaveLength(7));
    await lab.stop(0, 1);
    expect(await fetchOnBoth(pinned)).toEqual(['one for amd64', 'one for arm64']);
    expect(await fetchOnBoth()).toEqual(['one for amd64', 'two for arm64']);
  });

  it.each([[['latest']], [Array(8).fill(digestOf(Buffer.of()))]])(
    'refuses a bad list of platforms (%#)',
    async (ids) => {
      const layers = [layerOf('one')];
      const fields = { ...(JSON.parse(String(configOf(layers))) as object), 'dev.nestor.otherPlatforms': ids };
      const config = Buffer.from(JSON.stringify(fields));
      await expect(lab.upload(namespace, layers, { config })).rejects.toThrow('must list at most 7 image IDs');
    },
  );
});
