/** @needs root */
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Deployment, type Pod, resources } from '#api';
import { restartWorkloads } from '#images/build';
import { nameOnNode, objectNameOf, pinAnnotation, readPins, uploadedImages } from '#images/pins';
import { BlobFolder, machinePlatform, readCopiesReport, UploadsClient } from '#images/uploads';
import { type DeepReadonly, systemClock } from '#machinery';
import { FakeRegistry } from '../../engine/runtime/images/fake-registry';
import { digestOf, imageOf } from '../../engine/runtime/images/made-image';
import { StoreLab } from '../../engine/runtime/images/store-lab';
import { eventually } from '../../tools/eventually';
import { helmPath } from '../../tools/kubernetes-clients';
import { SlowLine } from '../../tools/slow-line';
import { GatewaysLab } from './gateways-lab';
import { configOf, layerOf } from './layers';
import { startNode } from './node';

const app = 'docker.io/library/app:latest';
const [base, one, two, three] = [randomBytes(2 ** 20), 'one', 'two', 'three'].map(layerOf) as [
  Buffer,
  Buffer,
  Buffer,
  Buffer,
];
const containers = [{ name: 'main', image: 'app' }];
const template = { metadata: { labels: { app: 'app' } }, spec: { containers } };
const selector = { matchLabels: { app: 'app' } };

describe('uploaded images', () => {
  let lab: GatewaysLab;
  let stores: StoreLab;
  let namespace: string;

  beforeAll(() => void ([lab, stores] = [new GatewaysLab(), new StoreLab()]));
  beforeEach(async () => {
    lab.skippedMs = 0;
    await lab.startAll();
    namespace = await createNamespace();
  });
  afterAll(() => Promise.all([lab.destroy(), stores.remove()]));

  async function createNamespace(): Promise<string> {
    const name = (await lab.client.create(resources.namespaces, { metadata: { generateName: 'team-' } })).metadata!
      .name!;
    await lab.client.create(resources.serviceAccounts, { metadata: { namespace: name, name: 'default' } });
    return name;
  }
  /** Also does the work of the namespace controller, which the lab lacks. */
  async function recreateNamespace(): Promise<void> {
    const key = { namespace: '', name: namespace };
    await lab.client.delete(resources.namespaces, key);
    await lab.client.raw({ method: 'DELETE', path: `/api/v1/namespaces/${namespace}/pods?gracePeriodSeconds=0` });
    await eventually(() => lab.client.delete(uploadedImages, imageKey()));
    const body = { ...(await lab.client.get(resources.namespaces, key)), spec: { finalizers: [] } };
    await lab.client.raw({ method: 'PUT', path: `/api/v1/namespaces/${namespace}/finalize`, body });
    await lab.client.create(resources.namespaces, { metadata: { name: namespace } });
    // Each gateway must have seen the new namespace.
    await eventually(() => lab.client.create(resources.configMaps, { metadata: { namespace, name: 'probe' } }));
  }
  const imageKey = () => ({ namespace, name: objectNameOf(app) });
  const versions = async () => (await lab.client.get(uploadedImages, imageKey())).spec.versions.map(({ id }) => id);
  const createPod = (metadata: Pod['metadata'] = {}) =>
    lab.client.create(resources.pods, {
      metadata: { namespace, generateName: 'app-', ...metadata },
      spec: { containers, nodeName: 'one' },
    });
  const holders = (layer: Buffer) => [0, 1, 2].filter((index) => lab.blobs(index, namespace).includes(digestOf(layer)));
  const damage = (index: number, layer: Buffer) =>
    writeFileSync(lab.path(index, namespace, digestOf(layer).slice(7)), layerOf('damaged'));

  const createNode = () => startNode(lab, stores);

  it('sends only missing layers, which are on two servers at once and later on all', async () => {
    await lab.stop(2);
    expect(await lab.upload(namespace, [base, one])).toMatchObject({ sentLayers: 2, names: [app] });
    expect(holders(base)).toEqual([0, 1]);
    expect((await lab.upload(namespace, [base, two])).sentBytes).toBeLessThan(1000);
    expect((await lab.upload(namespace, [base, two])).sentBytes).toBe(0);
    expect(await versions()).toHaveLength(2);
    await lab.startAll();
    await eventually(() => expect([base, one, two].flatMap(holders)).toHaveLength(9));
  });

  it('continues on another server when the first is lost with the layers', async () => {
    let attempts = 0;
    const connect = async () => {
      if (++attempts === 3) await lab.stop(0);
      return new UploadsClient(lab.access(attempts <= 3 ? 0 : 1), namespace);
    };
    await lab.upload(namespace, [base, one], { connect });
    expect(await (await createNode())(await createPod())).toBe('one');
  });

  describe('on a line that breaks', () => {
    const large = layerOf(randomBytes(3 * 2 ** 20));
    let line: SlowLine;
    let server: string;
    beforeEach(async () => {
      line = new SlowLine({ roundTripMs: 0, megabitsPerSecond: 80 });
      server = `https://${await line.listen(new URL(lab.access(0).server).host, '127.0.0.21:0')}`;
    });
    afterEach(() => line.close());
    const connect = async (limits = {}) => new UploadsClient({ ...lab.access(0), server }, namespace, limits);
    const partials = () => lab.blobs(0, namespace).filter((name) => name.endsWith('.partial'));

    /** A client that calls `interrupt` and fails, as soon as the server has stored 400,000 more bytes of the large layer. */
    async function connectBriefly(interrupt: () => void): Promise<UploadsClient> {
      const client = await connect();
      const upload = client.upload.bind(client);
      const storedBytes = (): number => {
        const draft = lab.blobs(0, namespace).find((name) => name.startsWith(`${digestOf(large)}.`))!;
        return statSync(lab.path(0, namespace, draft.slice(7))).size;
      };
      async function* beginningOf(content: Readable, offset: number): AsyncGenerator<Buffer> {
        const bytes = await buffer(content);
        yield bytes.subarray(0, 400_000);
        if (bytes.length <= 400_000) return;
        await eventually(() => expect(storedBytes()).toBe(offset + 400_000));
        interrupt();
        throw new Error('the line is broken');
      }
      client.upload = (digest, content, options) =>
        upload(digest, Readable.from(beginningOf(content, options?.offset ?? 0)), options);
      return client;
    }

    /** Leaves the beginning of `content` on the first server, as an interrupted command does. */
    async function breakUpload(content: Buffer): Promise<void> {
      const client = await connectBriefly(() => line.reset());
      const sent = client.upload(digestOf(large), Readable.from([content]), { session: 'earlier' });
      await expect(sent).rejects.toThrow('does not respond');
      await eventually(() => expect(partials()).toHaveLength(1));
    }

    it('resumes a layer after each reset, however many there are', async () => {
      await lab.upload(namespace, [large], { connect: () => connectBriefly(() => line.reset()) });
      expect(line.resets).toBe(7);
      expect(line.bytes.up).toBeLessThan(1.1 * large.length);
      expect(partials()).toEqual([]);
    });

    it('resumes although the server has not noticed the end of the connection', async () => {
      const notes: string[] = [];
      const shares: number[] = [];
      await lab.upload(namespace, [large], {
        connect: async () =>
          notes.length === 0 ? connectBriefly(() => line.stall()) : new UploadsClient(lab.access(0), namespace),
        note: (text) => notes.push(text),
        onProgress: (_, share) => shares.push(share),
      });
      expect(notes).toContain('resuming a layer after the 400kB that the server has');
      expect(shares.at(-1)).toBe(1);
    });

    it('gives up on a line that falls silent', async () => {
      const client = await connect({ stallMs: 200 });
      async function* stalling(): AsyncGenerator<Buffer> {
        yield large;
        line.stall();
        for (;;) yield large;
      }
      await expect(client.upload(digestOf(large), Readable.from(stalling()))).rejects.toThrow('no data has moved');
      const uploaded = lab.upload(namespace, [large], { connect: () => connect({ connectMs: 50 }) });
      line.stall();
      await expect(uploaded).rejects.toThrow('does not respond: connecting timed out after 0.05 s');
    });

    it('keeps a partial layer for its uploader only, within the limit of the namespace, and for an hour', async () => {
      await lab.upload(namespace, [one]);
      await lab.client.create(resources.roleBindings, {
        metadata: { namespace, name: 'ann' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'nestor:image-uploader' },
        subjects: [{ kind: 'User', name: 'ann' }],
      });
      await breakUpload(large);
      const partialOf = async (user: string, where = namespace) => {
        const client = new UploadsClient(lab.access(0, user), where);
        const id = digestOf(configOf([large]));
        await client.upload(id, Readable.from([configOf([large])]));
        return (await client.commit({ id, names: [app] }, { session: 'later' })).partial?.[digestOf(large)];
      };
      const offset = (await partialOf('admin'))!.bytes;
      expect([await partialOf('ann'), await partialOf('admin', await createNamespace())]).toEqual([
        undefined,
        undefined,
      ]);
      const ann = new UploadsClient(lab.access(0, 'ann'), namespace);
      const rest = Readable.from([large.subarray(offset)]);
      await expect(ann.upload(digestOf(large), rest, { session: 'earlier', offset })).rejects.toThrow('has 0 bytes');

      const filling = layerOf(randomBytes(4 * 2 ** 20 - Math.floor(offset / 2)));
      await expect(lab.upload(namespace, [filling])).rejects.toThrow('more than 4 MiB');
      await eventually(async () => {
        lab.skippedMs += 3_600_000;
        await lab.client.patch(uploadedImages, imageKey(), 'merge', {
          metadata: { labels: { at: `${lab.skippedMs}` } },
        });
        expect(partials()).toEqual([]);
      });
      lab.skippedMs = 0;
      await lab.upload(namespace, [filling]);
    });

    it('starts again if the partial layer was compressed differently', async () => {
      await breakUpload(large);
      expect((await lab.upload(namespace, [large])).sentBytes).toBeGreaterThan(3 * 2 ** 20);
      expect(partials()).toEqual([]);
    });

    it('resumes a download where it broke', async () => {
      await lab.upload(namespace, [large]);
      line.reset(2 * 2 ** 20);
      const { content } = await (await connect()).download(digestOf(large));
      const stored = readFileSync(lab.path(0, namespace, digestOf(large).slice(7)));
      expect(digestOf(await buffer(content))).toBe(digestOf(stored));
      expect(line.resets).toBe(1);
      expect(line.bytes.down).toBeLessThan(1.5 * large.length);
    });
  });

  it('names the cause of a refusal, and keeps the old version', async () => {
    const { id } = await lab.upload(namespace, [one]);
    await expect(lab.upload(namespace, [two], { config: configOf([two], 's390x') })).rejects.toThrow(
      `build it with --platform linux/${machinePlatform().architecture}`,
    );
    await expect(lab.upload(namespace, [three], { config: configOf([two]) })).rejects.toThrow(
      `the layer ${digestOf(two)} is damaged`,
    );
    await expect(lab.upload(namespace, [Buffer.from([0x1f, 0x8b, 1, 2, 3])])).rejects.toThrow(
      'a layer in the archive is damaged',
    );
    await expect(lab.upload(namespace, [layerOf(randomBytes(2 ** 25))])).rejects.toThrow('more than 4 MiB');
    await expect(lab.upload('absent', [two])).rejects.toThrow('namespaces "absent" not found');
    await lab.stop(1, 2);
    await expect(lab.upload(namespace, [two])).rejects.toThrow(/no other server could store a copy.*ECONNREFUSED/);
    expect(await versions()).toEqual([id]);
    expect(lab.blobs(0, namespace).filter((name) => name.includes('.'))).toEqual([]);
  });

  it('leaves a tenth of the disk free', async () => {
    mkdirSync(lab.path(9));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1100k', 'small', lab.path(9)]);
    try {
      const written = new BlobFolder(lab.path(9), systemClock).write(namespace, digestOf(base), Readable.from([base]));
      await expect(written).rejects.toThrow('disk is too full');
      expect(lab.blobs(9, namespace)).toEqual([]);
    } finally {
      execFileSync('umount', [lab.path(9)]);
    }
  });

  it('keeps the images of namespaces apart, on the servers and on a node', async () => {
    const [own, run] = [await createNamespace(), await createNode()];
    await lab.client.create(resources.roleBindings, {
      metadata: { namespace: own, name: 'ann' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'nestor:image-uploader' },
      subjects: [{ kind: 'User', name: 'ann' }],
    });
    const { id } = await lab.upload(namespace, [base, one]);
    await expect(new UploadsClient(lab.access(0, 'system:node:one'), namespace).download(id)).rejects.toThrow(
      'that a pod on one uses',
    );
    await expect(lab.upload(namespace, [two], { user: 'ann' })).rejects.toThrow(
      'User "ann" cannot create resource "uploads"',
    );
    expect((await lab.upload(own, [base, two], { user: 'ann' })).sentLayers).toBe(2);
    const pod = await createPod({ namespace: own });
    expect([await run(await createPod()), await run(pod)]).toEqual(['one', 'two']);

    for (const name of [id, nameOnNode(namespace, id)]) await expect(run(pod, name)).rejects.toThrow('no registry');
    await new UploadsClient(lab.access(0, 'ann'), own).upload(id, Readable.from([configOf([base, one])]));
    const pinned = await createPod({ namespace: own, annotations: { [pinAnnotation]: `${app}=${id}` } });
    await expect(run(pinned)).rejects.toThrow('it is not part of an image');
    // The same configuration, disguised as a layer.
    await lab.upload(own, [base, configOf([base, one])], { user: 'ann' });
    await expect(run(pinned)).rejects.toThrow('it is not part of an image');
  });

  it('gives a namespace nothing of an earlier one with its name, on the servers or on a node', async () => {
    const run = await createNode();
    const { id } = await lab.upload(namespace, [base, one]);
    expect(await run(await createPod())).toBe('one');
    // The servers keep the blobs of an unfinished upload for an hour.
    const unfinished = configOf([two]);
    for (const blob of [unfinished, two])
      await new UploadsClient(lab.access(1), namespace).upload(digestOf(blob), Readable.from([blob]));
    await recreateNamespace();

    const pinned = await createPod({ annotations: { [pinAnnotation]: `${app}=${id}` } });
    await expect(run(pinned)).rejects.toThrow('it is not part of an image');
    for (const name of [id, nameOnNode(namespace, id)]) await expect(run(pinned, name)).rejects.toThrow('no registry');
    for (const known of [id, digestOf(unfinished)]) {
      const { missing } = await new UploadsClient(lab.access(0), namespace).commit({ id: known, names: [app] });
      expect(missing).toEqual([known]);
    }
    expect((await lab.upload(namespace, [base, two])).sentLayers).toBe(2);
    expect(await run(await createPod())).toBe('two');
    await expect(run(pinned)).rejects.toThrow('it is not part of an image');
  });

  it('keeps the images in folders without an owner, as older versions and backups have them', async () => {
    await lab.upload(namespace, [base, one]);
    await eventually(() => expect(holders(one)).toHaveLength(3));
    for (const index of [0, 1, 2]) rmSync(lab.path(index, `${namespace}.owner`), { force: true });
    expect(await (await createNode())(await createPod())).toBe('one');
    expect((await lab.upload(namespace, [base, two])).sentLayers).toBe(1);
  });

  it("gives a node's uploaded layers to no image that only names them", async () => {
    const [store, registry] = [
      await stores.open({ directory: mkdtempSync(`${stores.home}/node-`) }),
      await FakeRegistry.start(),
    ];
    const openLayer = async (digest: string) => {
      const layer = [one, two].find((candidate) => digestOf(candidate) === digest)!;
      return { size: layer.length, content: Readable.from([layer]) };
    };
    const add = (owner: string, config: Buffer) =>
      store.add(nameOnNode(owner, digestOf(config)), { config, layers: [], openLayer });
    const pull = (image: ReturnType<typeof imageOf>, withheld: readonly Buffer[]) => {
      registry.put('app', 'v1', image);
      registry.twist = ({ url = '' }, response) =>
        withheld.some((blob) => url.endsWith(digestOf(blob))) && response.writeHead(404).end().writableEnded;
      return store.pull(`${registry.host}/app:v1`);
    };
    try {
      const [uploaded, similar] = [imageOf([one, two]), imageOf([one, two], { User: '1' })];
      await add('shop', uploaded.config);
      await expect(add('blog', configOf([Buffer.from(`${digestOf(one)} ${digestOf(two)}`)]))).rejects.toThrow(
        'is not the digest of a layer',
      );
      await expect(pull(similar, similar.layers)).rejects.toThrow('not found');
      await expect(pull(uploaded, [uploaded.config])).rejects.toThrow('not found');
      expect(await pull(uploaded, [])).toBe(digestOf(uploaded.config));
    } finally {
      await registry.stop();
    }
  });

  it('gives an upload for one run only to the pod that pins it', async () => {
    const run = await createNode();
    const deployed = await lab.upload(namespace, [one], { keepsLatest: true });
    const { id } = await lab.upload(namespace, [two], { keepsLatest: true });
    const before = await lab.client.list(uploadedImages, { namespace });
    // The time of an upload has whole seconds.
    await wait(1_000);
    await lab.upload(namespace, [one], { keepsLatest: true });
    expect((await lab.client.list(uploadedImages, { namespace })).items).toEqual(before.items);
    expect(await versions()).toEqual([deployed.id, id]);
    const pinned = await createPod({ annotations: { [pinAnnotation]: `${app}=${id}` } });
    expect([await run(await createPod()), await run(pinned)]).toEqual(['one', 'two']);
  });

  it("restarts a workload with a command's own upload, although another has followed", async () => {
    const metadata = { namespace, name: 'app' };
    await lab.upload(namespace, [one]);
    await lab.client.create(resources.deployments, { metadata, spec: { selector, template } });
    const { id } = await lab.upload(namespace, [two]);
    await lab.upload(namespace, [three]);
    await restartWorkloads(lab.client, [app], Date.now(), { namespace, uploaded: new Map([[app, id]]) });
    expect(readPins((await lab.client.get(resources.deployments, metadata)).spec?.template).get(app)).toBe(id);
  });

  it('gives the image to a pod that is older than the upload', async () => {
    const [pod, run] = [await createPod(), await createNode()];
    await expect(run(pod)).rejects.toThrow('no registry');
    await lab.upload(namespace, [one]);
    expect(await run(pod)).toBe('one');
  });

  it('replaces a damaged copy, and reports an image whose copies are all damaged', async () => {
    await lab.upload(namespace, [one]);
    await eventually(() => expect(holders(one)).toHaveLength(3));
    const pod = await createPod();
    for (const index of [0, 1]) damage(index, one);
    expect(await (await createNode())(pod)).toBe('one');
    await eventually(() => expect(holders(one)).toHaveLength(3));

    for (const index of [0, 1, 2]) damage(index, one);
    const cause = 'is damaged or missing on all servers; upload the image again';
    await expect((await createNode())(pod)).rejects.toThrow(cause);
    await eventually(async () => expect((await readCopiesReport(lab.path(1)))?.problems.join()).toContain(cause));
    await lab.upload(namespace, [one]);
    await eventually(async () => expect((await readCopiesReport(lab.path(1)))?.problems).toEqual([]));
  });

  it('pins each new revision to the current version, and leaves a revision that returns', async () => {
    const metadata = { namespace, name: 'app' };
    const pinOf = ({ spec }: DeepReadonly<Deployment>) => readPins(spec?.template).get(app);
    const replace = (changed: object, replicas = 1) =>
      lab.client.update(resources.deployments, { metadata, spec: { selector, template: changed, replicas } });
    const restart = (time: string) =>
      lab.client.patch(resources.deployments, metadata, 'merge', {
        spec: { template: { metadata: { annotations: { time } } } },
      });
    const first = await lab.upload(namespace, [one]);
    const created = await lab.client.create(resources.deployments, { metadata, spec: { selector, template } });
    const restarted = await restart('1');
    const second = await lab.upload(namespace, [two]);
    expect([created, restarted].map(pinOf)).toEqual([first.id, first.id]);

    expect((await replace(created.spec!.template)).spec?.template).toEqual(created.spec?.template);
    expect((await replace(template, 5)).spec?.template).toEqual(created.spec?.template);
    expect(pinOf(await restart('2'))).toBe(second.id);
    expect(pinOf(await replace(restarted.spec!.template))).toBe(first.id);
    expect(pinOf(await restart('3'))).toBe(first.id);
    const third = await lab.upload(namespace, [three]);
    expect(pinOf(await restart('4'))).toBe(third.id);
    const other = await replace({ ...template, spec: { containers: [{ name: 'main', image: 'nginx' }] } });
    expect(other.spec?.template.metadata?.annotations).toBeUndefined();
  });

  it('returns to the upload of a Helm revision, or refuses the rollback', async () => {
    const chart = lab.path(8);
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'app' },
      spec: { selector, template },
    };
    mkdirSync(`${chart}/templates`, { recursive: true });
    writeFileSync(`${chart}/Chart.yaml`, '{ apiVersion: v2, name: app, version: 0.1.0 }');
    writeFileSync(`${chart}/templates/app.yaml`, JSON.stringify(deployment));
    writeFileSync(`${chart}/ca`, lab.access(0).ca!);
    const env = {
      HOME: lab.directory,
      HELM_KUBEAPISERVER: lab.access(0).server,
      HELM_KUBECAFILE: `${chart}/ca`,
      HELM_KUBETOKEN: 'admin',
      HELM_NAMESPACE: namespace,
    };
    const helm = async (...args: string[]) => (await promisify(execFile)(await helmPath(), args, { env })).stderr;
    const key = { namespace, name: 'app' };
    const running = async () => readPins((await lab.client.get(resources.deployments, key)).spec?.template).get(app);
    const restart = (time: string) =>
      lab.client.patch(resources.deployments, key, 'merge', {
        spec: { template: { metadata: { annotations: { time } } } },
      });
    const good = await lab.upload(namespace, [one]);
    await helm('install', 'app', chart);
    const bad = await lab.upload(namespace, [two]);
    await restart('1');
    await helm('upgrade', 'app', chart);

    await expect(helm('rollback', 'app', '1', '--server-side=false')).rejects.toThrow(
      'kubectl rollout undo deployment/app',
    );
    expect(await running()).toBe(bad.id);
    await helm('rollback', 'app', '1');
    expect(await running()).toBe(good.id);
    await restart('2');
    expect(await running()).toBe(good.id);
    await helm('rollback', 'app', '2');
    expect(await running()).toBe(bad.id);

    const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } };
    const cronJob = {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: key,
      spec: { schedule: '@yearly', jobTemplate },
    };
    writeFileSync(`${chart}/templates/job.yaml`, JSON.stringify(cronJob));
    await helm('upgrade', 'app', chart);
    await lab.upload(namespace, [three]);
    await expect(helm('rollback', 'app', '5')).rejects.toThrow('a CronJob always gets the latest upload');
  });

  it('frees a version whose retention has ended during a restart of all servers', async () => {
    const old = await lab.upload(namespace, [one]);
    const current = await lab.upload(namespace, [two]);
    await eventually(async () =>
      expect(JSON.stringify(await readCopiesReport(lab.path(0)))).toContain(`${namespace} ${app} ${old.id}`),
    );
    expect(await versions()).toEqual([current.id, old.id]);
    await lab.stop(0, 1, 2);
    lab.skippedMs = 600_000;
    await lab.startAll();
    await eventually(async () => expect(await versions()).toEqual([current.id]));
  });

  it('keeps all versions that the ConfigMap of a Compose release names', async () => {
    const [first, second] = [await lab.upload(namespace, [one]), await lab.upload(namespace, [two])];
    const annotations = { [pinAnnotation]: `${app}=${first.id} ${app}=${second.id}` };
    await lab.client.create(resources.configMaps, { metadata: { namespace, name: 'app.release-1', annotations } });
    await lab.upload(namespace, [base]);
    const current = await lab.upload(namespace, [three]);
    await eventually(async () => {
      lab.skippedMs += 3_600_000;
      await lab.client.patch(uploadedImages, imageKey(), 'merge', { metadata: { labels: { at: `${lab.skippedMs}` } } });
      expect(await versions()).toEqual([current.id, second.id, first.id]);
    });
  });

  it('keeps the versions that a rollout history uses, and frees the others', async () => {
    const metadata = { namespace, name: 'app' };
    const { id } = await lab.upload(namespace, [one]);
    const data = {
      spec: { template: { ...template, metadata: { annotations: { [pinAnnotation]: `${app}=${id}` } } } },
    };
    await lab.client.create(resources.controllerRevisions, { metadata, revision: 1, data });
    await lab.client.create(resources.controllerRevisions, {
      metadata: { namespace, name: 'odd' },
      revision: 1,
      data: { spec: { template: { spec: { containers: 1 } } } },
    });
    await lab.upload(namespace, [two]);
    const current = await lab.upload(namespace, [three]);
    await new UploadsClient(lab.access(0), namespace).upload(digestOf(base), Readable.from([base]));
    await eventually(async () => {
      lab.skippedMs += 3_600_000;
      // A change starts a pass.
      await lab.client.patch(uploadedImages, imageKey(), 'merge', {
        metadata: { labels: { time: `${lab.skippedMs}` } },
      });
      expect(await versions()).toEqual([current.id, id]);
      expect([base, one, two, three].map((layer) => holders(layer).length)).toEqual([0, 3, 0, 3]);
    });

    await expect(lab.client.delete(uploadedImages, imageKey())).rejects.toThrow(`controllerrevision/app uses ${app}`);
    await lab.client.delete(resources.controllerRevisions, metadata);
    await eventually(() => lab.client.delete(uploadedImages, imageKey()));
    await eventually(() => expect([0, 1, 2].flatMap((index) => lab.blobs(index, namespace))).toEqual([]));
  });
});
