/** @needs only-node */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Connection, connect, createLogger, type RunningOperator, startOperator } from '#operator';
import { Cluster, matchers, resources, type Snapshot } from 'nestor/testing';
import { SiteOperator } from '../../../examples/operator/src/operator';
import { Site } from '../../../examples/operator/src/site';
import { configMap, workload } from './objects';

expect.extend(matchers);

const mapsPath = '/api/v1/namespaces/default/configmaps';
let cluster: Cluster;
let operator: RunningOperator;
let prepared: Snapshot;

beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 2, timeoutMs: 100_000 });
  const logger = createLogger('test', { level: 'silent' });
  operator = await startOperator(SiteOperator, { kubeconfig: cluster.kubeconfig, install: true, logger });
  await cluster.resource(Site).apply('shop', { spec: { html: 'Hi', replicas: 2 } });
  await cluster.apply([workload('Job', 'work'), configMap('settings')]);
  await cluster.waitFor('site/shop', 'Ready');
  prepared = await cluster.snapshot();
});
beforeEach(() => cluster.restore(prepared));
afterAll(async () => {
  await operator.stop();
  await cluster.stop();
});

describe('objects', () => {
  test('applies and deletes files and folders, with namespaces first', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'nestor-kit-'));
    try {
      await mkdir(join(folder, 'z'));
      await writeFile(join(folder, 'a.json'), JSON.stringify(configMap('a')));
      await writeFile(join(folder, 'z/b.yaml'), 'apiVersion: v1\nkind: Namespace\nmetadata: { name: team }\n');
      const applied = await cluster.apply(folder, { namespace: 'team' });
      expect(applied.map(({ kind }) => kind)).toEqual(['Namespace', 'ConfigMap']);
      await cluster.delete(pathToFileURL(join(folder, 'a.json')), { namespace: 'team' });
      await expect(cluster.delete('cm/a', { namespace: 'team' })).rejects.toBeApiError('NotFound');
      await writeFile(join(folder, 'c.yml'), 'kind: Pod\n');
      await expect(cluster.apply(folder)).rejects.toThrow('c.yml: document 1 has no apiVersion and kind');
    } finally {
      await rm(folder, { recursive: true });
    }
    await expect(cluster.apply('k8s/none.yaml')).rejects.toThrow('none.yaml does not exist: relative paths start at');
    await expect(cluster.delete('deploymnt/shop')).rejects.toThrow('did you mean apps/v1 Deployment?');
  });

  test('a deletion that does not end names the finalizer', async () => {
    await cluster.resource(resources.configMaps).patch('settings', { metadata: { finalizers: ['example.com/x'] } });
    await expect(cluster.delete('cm/settings', { timeoutMs: 1 })).rejects.toThrow('the finalizers example.com/x');
  });

  test('has a typed client, watches and matchers for a CRD', async () => {
    const sites = cluster.resource(Site);
    using watch = await sites.watch({ fieldSelector: 'metadata.name=blog' });
    await sites.apply('blog', { spec: { html: 'Hello' } });
    expect(await watch.next()).toMatchObject({ type: 'ADDED', object: { spec: { replicas: 1 } } });
    const site = await sites.waitFor('blog', 'Ready');
    expect(site).toHaveCondition('Ready', 'Serving');
    expect(() => expect(site).toHaveCondition('Ready', 'Other')).toThrow('Ready=True Serving');
    const page = await cluster.resource(resources.configMaps).get('blog');
    expect(page).toBeOwnedBy(site);
    expect(page).not.toBeOwnedBy(await sites.get('shop'));
    await sites.patch('blog', { spec: { replicas: 3 } });
    await expect(cluster).toReach('site/blog', { status: { readyReplicas: 3, url: expect.stringContaining('blog') } });
    const wrong = expect(cluster).toReach('site/blog', { spec: { replicas: 4 } }, { timeoutMs: 0 });
    await expect(wrong).rejects.toThrow('.spec.replicas is 3, expected 4');
    await sites.delete('blog');
    expect(await sites.find('blog')).toBeUndefined();
  });

  test('reads logs as text', async () => {
    await cluster.apply(workload('Deployment', 'talk', { 'nestor.dev/fake-output': '42' }));
    expect(await cluster.logs('deployment/talk')).toBe('42\n');
    await expect(cluster.logs('cm/settings')).rejects.toThrow('selects no pods');
  });

  test('a ServiceAccount has only its own rights, also through a proxy', async () => {
    await using proxy = await cluster.proxy({ serviceAccount: { name: 'default' } });
    for (const kubeconfig of [await cluster.kubeconfigFor({ name: 'default' }), proxy.kubeconfig]) {
      const connection = await connect({ kubeconfig });
      const { body } = await connection.call({ method: 'GET', path: mapsPath });
      await connection.close();
      expect(body).toMatchObject({ code: 403, message: expect.stringContaining('serviceaccount:default:default') });
    }
    await expect(cluster.kubeconfigFor({ name: 'x' })).rejects.toThrow('no ServiceAccount default/x: apply it first');
  });
});

describe('restore', () => {
  const compared = [Site, resources.pods, resources.deployments, resources.replicaSets, resources.jobs];
  const more = [resources.services, resources.endpointSlices, resources.configMaps, resources.namespaces];
  const contents = async (): Promise<string> => {
    const lists = await Promise.all([...compared, ...more].map((each) => cluster.client.list<object>(each as never)));
    return JSON.stringify(lists, (key, value: unknown) => (key === 'resourceVersion' ? undefined : value), 1);
  };

  test('undoes changes, deletions and failures, and the cluster leaves it at that', async () => {
    const before = await contents();
    await cluster.completePod('job/work');
    await cluster.crashPod('deployment/shop');
    await cluster.resource(Site).patch('shop', { spec: { replicas: 70, image: 'other' } });
    await cluster.waitFor('site/shop', 'Ready');
    await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } });
    await cluster.delete(['site/shop', 'cm/settings']);
    await cluster.stopNode('node-2');
    await cluster.advance('1m');
    await cluster.restore();
    expect(await contents()).toBe(before);
    await cluster.advance('1m');
    expect(await contents()).toBe(before);
    await expect(cluster).toReach('node/node-2', 'Ready');

    await cluster.completePod('job/work');
    await expect(cluster).toReach('job/work', 'Complete');
    await cluster.resource(Site).patch('shop', { spec: { replicas: 3 } });
    await expect(cluster).toReach('site/shop', { status: { readyReplicas: 3 } });
    expect(await cluster.logs('deployment/shop')).toBe('');
  });

  test('an open watch sees ordinary events with rising resourceVersions', async () => {
    const maps = cluster.resource(resources.configMaps);
    using watch = await maps.watch({ fieldSelector: 'metadata.name=settings' });
    await maps.patch('settings', { data: { a: 'changed' } });
    await cluster.restore();
    await maps.delete('settings');
    await maps.apply('settings', {});
    await cluster.restore();
    const events = [];
    while (events.length < 7) events.push(await watch.next());
    expect(events.map(({ type }) => type).join(' ')).toBe('ADDED MODIFIED MODIFIED DELETED ADDED DELETED ADDED');
    const versions = events.map(({ object }) => Number(object.metadata?.resourceVersion));
    expect(versions).toEqual([...new Set(versions)].sort((a, b) => a - b));
  });

  test('records no Events of its own, and does not suppress later ones', async () => {
    const events = cluster.resource(resources.events);
    await cluster.apply(workload('Deployment', 'old'));
    await cluster.waitFor('deployment/old', 'Available');
    await cluster.advance('1s');
    const { metadata } = await cluster.client.list(resources.events);
    using watch = await events.watch({
      resourceVersion: metadata.resourceVersion,
      fieldSelector: 'involvedObject.kind=Pod',
    });
    await cluster.restore();
    await cluster.apply(workload('Deployment', 'new'));
    let event = await watch.next();
    while (event.type === 'DELETED') event = await watch.next();
    expect(event.object.involvedObject?.name).toMatch(/^new-/);
  });

  test('brings back CRDs and admission, and frees node ports', async () => {
    const spec = { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] };
    await cluster.resource(resources.services).apply('first', { spec });
    await cluster.delete(['validatingwebhookconfiguration/site-operator', 'crd/sites.example.com']);
    await cluster.restore();
    await cluster.resource(resources.services).apply('second', { spec });
    expect(await cluster.resource(Site).get('shop')).toHaveCondition('Ready');
    await expect(cluster.resource(Site).apply('a.b', { spec: { html: '' } })).rejects.toThrow('names its Service');
  });

  test('keeps the failures that a snapshot has', async () => {
    const { metadata } = await cluster.setPodReady('job/work', false);
    const failing = await cluster.snapshot();
    await cluster.completePod('job/work');
    await cluster.restore(failing);
    expect(await cluster.resource(resources.pods).get(metadata!.name!)).toHaveCondition('Ready=False');
    await expect(cluster.restore({ takenAt: 0 })).rejects.toThrow("this cluster's `await snapshot()`");
  });
});

describe('pods and nodes', () => {
  test('a pod becomes unready, and ready again', async () => {
    expect(await cluster.setPodReady('deployment/shop', false)).toHaveCondition('Ready=False');
    await expect(cluster).toReach('site/shop', 'Ready=False');
    await cluster.setPodReady('deployment/shop', true);
    await expect(cluster).toReach('site/shop', 'Ready');
  });

  test('a pod runs out of memory, or crashes, under its restart policy', async () => {
    const killed = await cluster.oomKillPod('deployment/shop');
    const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
    await expect(cluster).toReach(`pod/${killed.metadata?.name}`, { status: { containerStatuses: [{ lastState }] } });
    await expect(cluster.crashPod('job/work', { container: 'x' })).rejects.toThrow('no running container x, only c');
    expect((await cluster.crashPod('job/work', { exitCode: 3 })).status).toMatchObject({
      phase: 'Failed',
      containerStatuses: [{ state: { terminated: { exitCode: 3 } } }],
    });
  });

  test('a stopped node returns', async () => {
    await cluster.stopNode('node-1');
    await cluster.advance('1m');
    await expect(cluster).toReach('node/node-1', 'Ready=Unknown');
    await cluster.startNode('node-1');
    await expect(cluster).toReach('node/node-1', 'Ready');
    await expect(cluster).toReach('site/shop', 'Ready');
  });
});

describe('proxy', () => {
  async function client() {
    const proxy = await cluster.proxy();
    const connection: Connection = await connect({ kubeconfig: proxy.kubeconfig });
    const close = () => connection.close().then(() => proxy.stop());
    return { proxy, connection, [Symbol.asyncDispose]: close };
  }
  const create = (name: string) => ({ method: 'POST', path: mapsPath, body: configMap(name) }) as const;

  test('fails, disconnects and delays the requests that match', async () => {
    await using own = await client();
    const { proxy, connection } = own;
    const maps = cluster.resource(resources.configMaps);
    const fault = await proxy.fail({ verb: 'create', resource: 'cm', code: 503, times: 1 });
    expect((await connection.call({ method: 'GET', path: mapsPath })).status).toBe(200);
    expect((await connection.call(create('a'))).status).toBe(503);
    expect((await connection.call(create('a'))).status).toBe(201);
    expect(fault.hits).toBe(1);

    await proxy.conflict({ resource: resources.configMaps });
    const { body } = await connection.call({ method: 'PUT', path: `${mapsPath}/a`, body: configMap('a') });
    expect(body).toMatchObject({ reason: 'Conflict', details: { name: 'a' } });

    await proxy.disconnect({ afterRequest: true, times: 1 });
    await expect(connection.call(create('b'))).rejects.toThrow('other side closed');
    expect(await maps.find('b')).toBeDefined();

    const slow = await proxy.delay('1h');
    const delayed = connection.call(create('c'));
    while (slow.hits === 0) await new Promise(setImmediate);
    expect(await maps.find('c')).toBeUndefined();
    slow.clear();
    expect((await delayed).status).toBe(201);
    await expect(proxy.fail({ resource: 'confgmaps' })).rejects.toThrow('did you mean v1 ConfigMap?');
    await expect(proxy.fail({ resource: 'pods/statsu' })).rejects.toThrow(/has no subresource statsu, only .*status/);
  });

  test('holds back, delivers and drops the events of a watch', async () => {
    await using own = await client();
    const { proxy, connection } = own;
    const path = `${mapsPath}?watch=true&fieldSelector=metadata.name%3Da`;
    const events = (await connection.watch(path, new AbortController().signal))[Symbol.asyncIterator]();
    const stale = await proxy.holdWatches({ resource: 'configmaps' });
    await cluster.apply(configMap('a'));
    while (stale.hits === 0) await new Promise(setImmediate);
    stale.clear();
    expect((await events.next()).value).toMatchObject({ type: 'ADDED' });

    await proxy.holdWatches();
    await cluster.delete('cm/a');
    expect(await proxy.dropWatches({ expired: true })).toBe(1);
    expect((await events.next()).value).toMatchObject({ type: 'ERROR', object: { code: 410 } });
    expect((await events.next()).done).toBe(true);
  });
});
