import { readFileSync } from 'node:fs';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';
import { RawApi } from '../tools/raw-api';

const configMaps = '/api/v1/namespaces/default/configmaps';
const requests = 20;

/** Each `RawApi` has a connection of its own. */
describe('an API served by two processes', () => {
  const cluster = new NestorCluster({ runtime: 'fake', gatewayWorkers: 1 });
  let apis: RawApi[] = [];
  const children = (): number[] =>
    readFileSync(`/proc/${cluster.pid}/task/${cluster.pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  const metric = async (api: RawApi, name: string): Promise<number> => {
    const { text } = await api.request('GET', '/metrics');
    const line = text.split('\n').find((sample) => sample.startsWith(name));
    return Number(line?.split(' ').at(-1));
  };
  const connect = async (): Promise<void> => {
    for (const api of apis) api.close();
    apis = Array.from({ length: 4 }, () => new RawApi(cluster.kubeconfig));
    for (const api of apis) await api.request('GET', '/version');
  };
  const bothServe = (): Promise<void> =>
    eventually(async () => expect(await metric(apis[0]!, 'nestor_gateway_processes')).toBe(2));

  beforeAll(async () => {
    await cluster.up();
    await connect();
    await bothServe();
    await connect();
  });
  afterAll(async () => {
    for (const api of apis) api.close();
    await cluster.purge();
  });

  it('reads on each connection what was written on another', async () => {
    for (let index = 0; index < requests; index++) {
      const body = JSON.stringify({ metadata: { name: `map-${index}` } });
      const [writer, reader] = [apis[index % 4]!, apis[(index + 1) % 4]!];
      expect(await writer.outcome('POST', configMaps, { body })).toBe('201');
      expect(await reader.outcome('GET', `${configMaps}/map-${index}`)).toBe('200');
    }
  });

  it('refuses on each connection what a binding allowed that was deleted on another', async () => {
    const bindings = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings';
    const binding = {
      metadata: { name: 'jane' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'jane' }],
    };
    const asJane = { headers: { 'impersonate-user': 'jane' } };
    for (let index = 0; index < requests; index++) {
      const [admin, jane] = [apis[index % 4]!, apis[(index + 1) % 4]!];
      expect(await admin.outcome('POST', bindings, { body: JSON.stringify(binding) })).toBe('201');
      expect(await jane.outcome('GET', configMaps, asJane)).toBe('200');
      expect(await admin.outcome('DELETE', `${bindings}/jane`)).toBe('200');
      expect(await jane.outcome('GET', configMaps, asJane)).toMatch(/^403 Forbidden/);
    }
  });

  it('reports the same metrics on each connection', async () => {
    const created = 'apiserver_request_total{verb="POST",group="",version="v1",resource="configmaps"';
    const counts = await Promise.all(apis.map((api) => metric(api, created)));
    expect(counts[0]).toBeGreaterThanOrEqual(requests);
    expect(new Set(counts).size).toBe(1);
    expect(await metric(apis[1]!, 'kubernetes_build_info')).toBe(1);
  });

  it('reports the services of the cluster on each connection', async () => {
    for (const api of apis) expect((await api.request('GET', '/nestor/v1/parts')).text).toContain('"name":"scheduler"');
  });

  it('replaces a process that was killed, and then asks some clients to connect again', async () => {
    await eventually(async () => {
      const [worker] = children();
      process.kill(worker!, 'SIGKILL');
      // The other process takes these connections, unless this machine is so slow that the new process is ready before.
      await eventually(connect);
      await bothServe();
      expect(children()).not.toContain(worker);
      const responses = await Promise.all(apis.map((api) => api.request('GET', '/version')));
      expect(responses.map(({ headers }) => headers['connection'])).toContain('close');
    });
  });
});
