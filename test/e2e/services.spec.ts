/** @needs any-runtime */
import { execFileSync } from 'node:child_process';
import { type Pod, type Service, type ServiceSpec, type Status } from '#api';
import { eventually } from '../tools/eventually';
import { KubernetesApi } from '../tools/kubernetes-api';
import { NestorCluster } from '../tools/nestor';
import { OutsideMachine } from '../tools/outside-machine';
import { Probe, ProbePods } from '../tools/probe-pods';

const SERVICES = '/api/v1/namespaces/default/services';
const WEB_PODS = '/api/v1/namespaces/default/pods?labelSelector=app=web';
const NODE_PORT = 30_100;
const UDP_NODE_PORT = 30_101;
const REFUSED = ['ECONNREFUSED'];

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
/** Names of the pods that responded, without duplicates. */
const who = (responses: readonly string[]): string[] =>
  [...new Set(responses.map((text) => text.split(' ')[0] ?? ''))].sort();
const addressesOf = ({ spec }: Service): (string | undefined)[] => [spec?.clusterIP];

describe('services', () => {
  const cluster = new NestorCluster();
  let outside: OutsideMachine;
  let api: KubernetesApi;
  let pods: ProbePods;
  let client: Probe;
  /** Addresses of the pods of the Service `web`, by name. */
  let web: Map<string, string>;
  let webIp: string;

  const create = async (name: string, spec: ServiceSpec): Promise<string> =>
    (await pods.service(name, spec)).spec?.clusterIP ?? '';
  const remove = (name: string): Promise<unknown> => api.must('DELETE', `${SERVICES}/${name}`);
  const patch = (name: string, spec: unknown): Promise<unknown> => api.must('PATCH', `${SERVICES}/${name}`, { spec });
  const webNames = (): string[] => [...web.keys()].sort();
  const fetched = async (url: string, times = 1): Promise<string[]> => {
    const responses: string[] = [];
    for (const _ of range(times)) {
      const response = await fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(3000) });
      responses.push(await response.text());
    }
    return responses;
  };

  beforeAll(async () => {
    outside = new OutsideMachine();
    await cluster.up();
    api = await KubernetesApi.connect(cluster);
    pods = new ProbePods(api);
    await pods.install();
    await Promise.all([pods.deployment('web', 2), pods.pod('client')]);
    webIp = await create('web', {
      type: 'NodePort',
      selector: { app: 'web' },
      ports: [
        { name: 'http', port: 80, targetPort: 'http', nodePort: NODE_PORT },
        { name: 'udp', protocol: 'UDP', port: 80, targetPort: 8080, nodePort: UDP_NODE_PORT },
      ],
    });
    client = new Probe(await pods.address('client'));
    await eventually(async () => {
      web = await pods.ready('app=web');
      expect(web.size).toBe(2);
      expect(who(await client.get(`http://${webIp}`, 10))).toEqual(webNames());
    }, 30_000);
  });
  afterAll(async () => {
    api?.close();
    await cluster.purge();
    outside?.destroy();
  });

  it('the API server proxies requests to Services, pods and nodes', async () => {
    const raw = (path: string): Promise<string> => cluster.kubectl('get', '--raw', path);
    const responses: string[] = [];
    await eventually(async () => {
      responses.push(await raw(`${SERVICES}/web:http/proxy/`));
      expect(who(responses)).toEqual(webNames());
    });
    const pod = '/api/v1/namespaces/default/pods/client';
    expect(who([await raw(`${pod}/proxy/`)])).toEqual(['client']);
    const { spec } = await api.must<Pod>('GET', pod);
    expect(await raw(`/api/v1/nodes/${spec?.nodeName}/proxy/healthz`)).toBe('ok');
    await expect(raw(`${pod}:9/proxy/`)).rejects.toThrow('error trying to reach service');
  });

  describe('addresses and ports', () => {
    it('are unique under concurrent requests', async () => {
      const body = (i: number): Service => ({
        metadata: { name: `many-${i}` },
        spec: { type: 'NodePort', ports: [{ port: 80 }] },
      });
      const made = await Promise.all(range(200).map((i) => api.must<Service>('POST', SERVICES, body(i))));
      expect(new Set(made.flatMap(addressesOf)).size).toBe(200);
      expect(new Set(made.map(({ spec }) => spec?.ports?.[0]?.nodePort)).size).toBe(200);
      await Promise.all(range(200).map((i) => remove(`many-${i}`)));
    });

    it('are allocated to only one of several requests for the same address', async () => {
      const clusterIP = webIp.replace(/\.\d+$/, '.77');
      const body = (i: number): unknown => ({
        metadata: { name: `same-${i}` },
        spec: { clusterIP, ports: [{ port: 80 }] },
      });
      const responses = await Promise.all(range(20).map((i) => api.request('POST', SERVICES, body(i))));
      expect(responses.map(({ code }) => code).sort((a, b) => a - b)).toEqual([201, ...range(19).map(() => 422)]);
      await Promise.all(responses.flatMap(({ code }, i) => (code === 201 ? [remove(`same-${i}`)] : [])));
    });

    it.each<[string, () => ServiceSpec, () => string]>([
      [
        'an allocated address',
        () => ({ clusterIP: webIp }),
        () =>
          `spec.clusterIPs: Invalid value: ["${webIp}"]: failed to allocate IP ${webIp}: provided IP is already allocated`,
      ],
      [
        'an address out of range',
        () => ({ clusterIP: '203.0.113.9' }),
        () =>
          'spec.clusterIPs: Invalid value: ["203.0.113.9"]: failed to allocate IP 203.0.113.9: ' +
          'the provided network does not match the current range',
      ],
      [
        'an allocated node port',
        () => ({ type: 'NodePort', ports: [{ port: 80, nodePort: NODE_PORT }] }),
        () => `spec.ports[0].nodePort: Invalid value: ${NODE_PORT}: provided port is already allocated`,
      ],
      [
        'a node port out of range',
        () => ({ type: 'NodePort', ports: [{ port: 80, nodePort: 80 }] }),
        () =>
          'spec.ports[0].nodePort: Invalid value: 80: provided port is not in the valid range. ' +
          'The range of valid ports is 30000-32767',
      ],
    ])('rejects %s', async (_, spec, message) => {
      const body = { metadata: { name: 'refused' }, spec: { ports: [{ port: 80 }], ...spec() } };
      const { code, body: status } = await api.request<Status>('POST', SERVICES, body);
      expect({ code, message: status.message }).toEqual({
        code: 422,
        message: `Service "refused" is invalid: ${message()}`,
      });
    });

    it('are released and no longer reachable when the Service is deleted', async () => {
      const spec: ServiceSpec = {
        type: 'NodePort',
        selector: { app: 'web' },
        ports: [{ port: 80, targetPort: 'http', nodePort: 30_102 }],
      };
      const clusterIP = await create('short', spec);
      await eventually(async () =>
        expect(who(await client.get(`http://${clusterIP}`))).toEqual([expect.stringMatching(/^web-/)]),
      );
      await eventually(async () => expect(who(await fetched('http://127.0.0.1:30102'))).toHaveLength(1));
      await remove('short');
      await eventually(async () => expect(await outside.get(`http://${outside.hostAddress}:30102`)).toEqual(REFUSED));
      await eventually(() => expect(fetched('http://127.0.0.1:30102')).rejects.toThrow(/fetch failed|timeout/));
      await eventually(async () =>
        expect(who(await client.get(`http://${clusterIP}`))).not.toEqual([expect.stringMatching(/^web-/)]),
      );
      expect(await create('short', { ...spec, clusterIP })).toBe(clusterIP);
      await remove('short');
    });
  });

  describe('connections', () => {
    it("from pod to pod keep the client's address", async () => {
      const clientIp = await pods.address('client');
      for (const [name, ip] of web) {
        expect(await client.get(`http://${ip}:8080`)).toEqual([`${name} ${clientIp} end`]);
      }
    });

    it('from a pod reach all pods of a Service', async () => {
      expect(who(await client.get(`http://${webIp}`, 20))).toEqual(webNames());
    });

    it('from a pod to its own Service can reach the pod itself', async () => {
      const [, ip = ''] = [...web][0] ?? [];
      expect(who(await new Probe(ip).get(`http://${webIp}`, 20))).toEqual(webNames());
    });

    it('from the host reach the cluster IP', async () => {
      expect(who(await fetched(`http://${webIp}`, 20))).toEqual(webNames());
    });

    it("from the host reach the node port on the loopback address, the host's address and localhost", async () => {
      for (const name of ['127.0.0.1', 'localhost', outside.hostAddress]) {
        expect(who(await fetched(`http://${name}:${NODE_PORT}`, 20))).toEqual(webNames());
      }
    });

    it('from a pod reach the node port', async () => {
      expect(who(await client.get(`http://${outside.hostAddress}:${NODE_PORT}`, 20))).toEqual(webNames());
    });

    it('from another machine reach the node port', async () => {
      expect(who(await outside.get(`http://${outside.hostAddress}:${NODE_PORT}`, 20))).toEqual(webNames());
    });

    it('from a pod, the host and another machine reach an external IP', async () => {
      const external = outside.address.replace(/\.2$/, '.200');
      await create('external', { selector: { app: 'web' }, externalIPs: [external] });
      const url = `http://${external}`;
      await eventually(async () => expect(who(await client.get(url, 20))).toEqual(webNames()));
      outside.route(external);
      expect(who(await outside.get(url, 20))).toEqual(webNames());
      expect(who(await fetched(url, 20))).toEqual(webNames());
      await remove('external');
    });

    it('work over UDP', async () => {
      const responses = await Promise.all(range(20).map(() => client.udp(webIp, 80)));
      expect(who(responses)).toEqual(webNames());
      const onNodePort = await Promise.all(range(20).map(() => client.udp(outside.hostAddress, UDP_NODE_PORT)));
      expect(who(onNodePort)).toEqual(webNames());
    });

    it('with session affinity always reach the same pod', async () => {
      const ip = await create('sticky', { selector: { app: 'web' }, sessionAffinity: 'ClientIP' });
      await eventually(async () => expect(webNames()).toContain(who(await client.get(`http://${ip}`))[0]));
      expect(who(await client.get(`http://${ip}`, 20))).toHaveLength(1);
      await remove('sticky');
    });

    it('to a port that the Service does not have are refused immediately', async () => {
      const start = Date.now();
      expect(who(await client.get(`http://${webIp}:81`, 50))).toEqual(REFUSED);
      expect(Date.now() - start).toBeLessThan(2000);
    });

    it('to an unused cluster IP get no response and do not leave the host', async () => {
      const nobodys = webIp.replace(/\.\d+\.\d+$/, '.255.254');
      expect(await client.get(`http://${nobodys}`)).toEqual(['no response']);
      expect(execFileSync('ip', ['route', 'get', nobodys], { encoding: 'utf8' })).toContain(' dev lo ');
    });
  });

  describe('endpoints', () => {
    const isServedBy = (ip: string, names: string[]): Promise<void> =>
      eventually(async () => expect(who(await client.get(`http://${ip}`, 10))).toEqual(names));
    beforeAll(async () => {
      await Promise.all([
        pods.pod('red', { labels: { colour: 'red', any: 'yes' } }),
        pods.pod('blue', { labels: { colour: 'blue', any: 'yes' }, port: 9090 }),
        pods.pod('late', { labels: { colour: 'late' }, isReady: false }),
      ]);
      await Promise.all(['red', 'blue', 'late'].map((name) => pods.address(name)));
    });

    it('resolve a named port for each pod', async () => {
      const ip = await create('named', { selector: { any: 'yes' } });
      await isServedBy(ip, ['blue', 'red']);
    });

    it('change with the selector', async () => {
      const ip = await create('painted', { selector: { colour: 'red' } });
      await isServedBy(ip, ['red']);
      await patch('painted', { selector: { colour: 'blue' } });
      await isServedBy(ip, ['blue']);
      await patch('painted', { selector: { colour: 'none' } });
      await isServedBy(ip, REFUSED);
    });

    it('include only ready pods, unless publishNotReadyAddresses is set', async () => {
      const [ip, published] = await Promise.all([
        create('late', { selector: { colour: 'late' } }),
        create('early', { selector: { colour: 'late' }, publishNotReadyAddresses: true }),
      ]);
      const late = new Probe(await pods.address('late'));
      await isServedBy(published, ['late']);
      expect(await client.get(`http://${ip}`)).toEqual(REFUSED);
      await late.setReady(true);
      await isServedBy(ip, ['late']);
      await late.setReady(false);
      await isServedBy(ip, REFUSED);
      expect(who(await client.get(`http://${published}`))).toEqual(['late']);
    });

    it('are empty when the Deployment has no pods, and all clients are refused', async () => {
      const scale = (replicas: number): Promise<unknown> =>
        api.must('PATCH', '/apis/apps/v1/namespaces/default/deployments/web', { spec: { replicas } });
      await scale(0);
      // Terminating pods still receive connections while there are no ready ones.
      await eventually(async () => {
        const { items } = await api.must<{ items: Pod[] }>('GET', WEB_PODS);
        expect(items).toEqual([]);
      });
      await isServedBy(webIp, REFUSED);
      expect(await outside.get(`http://${outside.hostAddress}:${NODE_PORT}`)).toEqual(REFUSED);
      await expect(fetched(`http://${webIp}`)).rejects.toThrow(/fetch failed|timeout/);
      await expect(fetched(`http://127.0.0.1:${NODE_PORT}`)).rejects.toThrow(/fetch failed|timeout/);
      expect(await client.udp(webIp, 80)).toBe('ECONNREFUSED');
      await scale(2);
      await eventually(async () => {
        web = await pods.ready('app=web');
        expect(web.size).toBe(2);
      });
      await isServedBy(webIp, webNames());
    });
  });

  describe.each([
    ['with a new connection for each request', false],
    ['with keep-alive connections', true],
  ])('under load, with %s', (_, keepAlive) => {
    it('no request fails while the pods are replaced', async () => {
      const before = await pods.ready('app=web');
      // A keep-alive connection stays with its pod, so use enough of them for each new pod to get some.
      await client.startLoad(`http://${webIp}`, keepAlive ? 16 : 4, keepAlive);
      const annotations = { 'example.org/turn': String(keepAlive) };
      await api.must('PATCH', '/apis/apps/v1/namespaces/default/deployments/web', {
        spec: { template: { metadata: { annotations } } },
      });
      await eventually(async () => {
        const { items } = await api.must<{ items: Pod[] }>('GET', WEB_PODS);
        expect(items.map(({ metadata }) => metadata?.name).filter((name) => before.has(name ?? ''))).toEqual([]);
        web = await pods.ready('app=web');
        expect(web.size).toBe(2);
      }, 40_000);
      // Wait until both new pods have served requests.
      await eventually(async () =>
        expect(Object.keys((await client.loadSoFar()).by).sort()).toEqual(expect.arrayContaining(webNames())),
      );
      const { failures, responses } = await client.stopLoad();
      expect(failures).toEqual([]);
      expect(responses).toBeGreaterThan(100);
    });
  });

  it('a network policy isolates pods from others, but not from their node', async () => {
    const policies = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies';
    const spec = { podSelector: { matchLabels: { app: 'web' } }, policyTypes: ['Ingress'] };
    await api.must('POST', policies, { metadata: { name: 'web' }, spec });
    await eventually(async () => expect(webNames()).not.toContain(who(await client.get(`http://${webIp}`))[0]));
    expect(who(await fetched(`http://${webIp}`, 20))).toEqual(webNames());
    await api.must('DELETE', `${policies}/web`);
    await eventually(async () => expect(who(await client.get(`http://${webIp}`, 20))).toEqual(webNames()));
  });

  it('a load balancer has the address of the node', async () => {
    const ports = [{ port: 30_199, targetPort: 'http' }];
    await create('balanced', { type: 'LoadBalancer', selector: { app: 'web' }, ports });
    await eventually(async () => {
      const { status } = await api.must<Service>('GET', `${SERVICES}/balanced`);
      const [ingress] = status?.loadBalancer?.ingress ?? [];
      // Lookups of the host `undefined` would use up the time.
      expect(ingress?.ip).toBeDefined();
      expect(who(await client.get(`http://${ingress?.ip}:30199`, 20))).toEqual(webNames());
    });
    await remove('balanced');
  });

  it('two clusters on a machine do not affect each other', async () => {
    const routes = (): string => execFileSync('ip', ['route'], { encoding: 'utf8' });
    let strangers = '';
    const other = new NestorCluster();
    try {
      await other.up();
      const otherApi = await KubernetesApi.connect(other);
      try {
        const otherPods = new ProbePods(otherApi);
        await otherPods.install();
        await otherPods.pod('stranger', { labels: { app: 'web' } });
        const { spec } = await otherPods.service('web', {
          type: 'NodePort',
          selector: { app: 'web' },
          ports: [{ name: 'http', port: 80, targetPort: 'http', nodePort: 30_103 }],
        });
        strangers = `${spec?.clusterIP?.split('.').slice(0, 2).join('.')}.0.0/16`;
        expect(routes()).toContain(strangers);
        const stranger = new Probe(await otherPods.address('stranger'));
        await eventually(async () =>
          expect(who(await stranger.get(`http://${spec?.clusterIP}`))).toEqual(['stranger']),
        );
        expect(await stranger.lookup('web')).toBe(spec?.clusterIP);
        await eventually(async () => expect(who(await fetched('http://127.0.0.1:30103'))).toEqual(['stranger']));
        expect(who(await outside.get(`http://${outside.hostAddress}:30103`))).toEqual(['stranger']);
        expect(who(await client.get(`http://${webIp}`, 20))).toEqual(webNames());
        expect(await client.lookup('web')).toBe(webIp);
      } finally {
        otherApi.close();
      }
    } finally {
      await other.purge();
    }
    expect(routes()).not.toContain(strangers);
    expect(who(await client.get(`http://${webIp}`, 20))).toEqual(webNames());
    expect(who(await fetched(`http://${webIp}`, 20))).toEqual(webNames());
    expect(who(await outside.get(`http://${outside.hostAddress}:${NODE_PORT}`, 20))).toEqual(webNames());
  });

  it('Services stay reachable while Nestor is killed and restarted', async () => {
    await client.startLoad(`http://${webIp}`, 2);
    api.close();
    process.kill(cluster.pid, 'SIGKILL');
    expect(who(await outside.get(`http://${outside.hostAddress}:${NODE_PORT}`, 20))).toEqual(webNames());
    expect(who(await client.get(`http://${webIp}`, 20))).toEqual(webNames());
    await cluster.up();
    api = await KubernetesApi.connect(cluster);
    await eventually(async () => expect(who(await fetched(`http://127.0.0.1:${NODE_PORT}`, 20))).toEqual(webNames()));
    const { failures, responses } = await client.stopLoad();
    expect(failures).toEqual([]);
    expect(responses).toBeGreaterThan(100);
  });
});
