import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type V2MetricSpec, resources } from '#api';
import { ApiError, type Status } from '#machinery';
import { pod } from '#testing';
import { autoscaler, AutoscalingLab } from '../horizontal/autoscaling.fixture';
import { createTestKeys, type TestKeys, TestServer } from '../testing/metrics-server';
import { MockPrometheus } from '../testing/mock-prometheus';

const custom = '/apis/custom.metrics.k8s.io/v1beta2';
const external = '/apis/external.metrics.k8s.io/v1beta1';
const queueLength: V2MetricSpec = {
  type: 'External',
  external: {
    metric: { name: 'queue_length', selector: { matchLabels: { queue: 'mail' } } },
    target: { type: 'AverageValue', averageValue: '10' },
  },
};

describe('metrics from Prometheus', () => {
  let keys: TestKeys;
  let prometheus: MockPrometheus;
  let server: TestServer;
  let directory: string;
  beforeAll(async () => {
    keys = await createTestKeys();
  });
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-prometheus-'));
    const tokenFile = join(directory, 'token');
    writeFileSync(tokenFile, 'secret\n');
    prometheus = new MockPrometheus();
    const url = `${await prometheus.start()}/prefix/`;
    server = new TestServer(keys, undefined, { prometheus: { url, tokenFile } });
    await server.start();
  });
  afterEach(async () => {
    await server.stop();
    prometheus.stop();
    rmSync(directory, { recursive: true });
  });

  /** The query for a request. */
  const queryFor = async (path: string): Promise<string | null | undefined> => {
    prometheus.requests.length = 0;
    await server.get(path);
    return prometheus.requests[0]?.query;
  };

  describe('as external metrics', () => {
    it('are the sum of the series in the namespace, or their rate', async () => {
      prometheus.values = { '{}': '7.5' };
      expect(await server.get(`${external}/namespaces/default/queue_length?labelSelector=queue%3Dmail`)).toEqual({
        status: 200,
        body: {
          kind: 'ExternalMetricValueList',
          apiVersion: 'external.metrics.k8s.io/v1beta1',
          metadata: {},
          items: [{ metricName: 'queue_length', metricLabels: {}, timestamp: '2026-12-23T19:38:03Z', value: '7500m' }],
        },
      });
      const labels = 'namespace="default",queue=~"mail"';
      const query = [
        `sum({__name__="queue_length",${labels}})`,
        `sum(rate({__name__="queue_length_total",${labels}}[5m]))`,
        `sum(rate({__name__="queue_length_seconds_total",${labels}}[5m]))`,
      ].join(' or ');
      expect(prometheus.requests).toEqual([{ path: '/prefix/api/v1/query', authorization: 'Bearer secret', query }]);
    });

    it('have the labels that a selector selects', async () => {
      const query = async (selector: string): Promise<string | undefined> => {
        const text = await queryFor(`${external}/namespaces/a/m_total?labelSelector=${encodeURIComponent(selector)}`);
        return /namespace="a",(.*?)\}\[/.exec(text ?? '')?.[1];
      };
      expect(await query('a in (x.y,z),b notin (c),d!=e')).toBe('a=~"x\\\\.y|z",b!~"c",d!~"e"');
      expect(await query('a,!b')).toBe('a!="",b=""');
      for (const refused of ['app.kubernetes.io/name=web', 'a>1', 'a=}']) {
        const path = `${external}/namespaces/a/m?labelSelector=${encodeURIComponent(refused)}`;
        expect(await server.get(path)).toMatchObject({ status: 400, body: { reason: 'BadRequest' } });
      }
    });

    it('cannot have names that change the query', async () => {
      const name = encodeURIComponent('x"} or up{a="\\');
      expect(await queryFor(`${external}/namespaces/${name}/${name}_total`)).toBe(
        ['_total', '_seconds_total']
          .map(
            (end) => `sum(rate({__name__="x\\"} or up{a=\\"\\\\_total${end}",namespace="x\\"} or up{a=\\"\\\\"}[5m]))`,
          )
          .join(' or '),
      );
    });

    it('are not found without series', async () => {
      expect(await server.get(`${external}/namespaces/default/nothing`)).toMatchObject({
        status: 404,
        body: { message: 'the server could not find the metric nothing for series with namespace="default"' },
      });
    });
  });

  describe('as custom metrics', () => {
    it('belong to the selected pods', async () => {
      server.cluster.add(pod('web-1').labels({ app: 'web' }), pod('web-2').labels({ app: 'web' }), pod('other'));
      prometheus.values = { '{"pod":"web-1"}': '1', '{"pod":"web-2"}': 'NaN' };
      const selectors = 'labelSelector=app%3Dweb&metricLabelSelector=code%3D200';
      const described = (name: string) => ({ kind: 'Pod', apiVersion: '/v1', name, namespace: 'default' });
      expect(await server.get(`${custom}/namespaces/default/pods/*/http_requests?${selectors}`)).toMatchObject({
        status: 200,
        body: {
          kind: 'MetricValueList',
          items: [
            { describedObject: described('web-1'), metric: { name: 'http_requests' }, value: '1' },
            { describedObject: described('web-2'), value: '0' },
          ],
        },
      });
      const labels = 'code=~"200",namespace="default",pod=~"web-1|web-2"';
      expect(prometheus.requests[0]?.query?.split(' or ').slice(0, 4)).toEqual([
        `sum by (pod) ({__name__="http_requests",${labels}})`,
        `sum by (pod) (rate({__name__="http_requests_total",${labels}}[5m]))`,
        `sum by (pod) (rate({__name__="http_requests_seconds_total",${labels}}[5m]))`,
        `sum by (pod) ({__name__="container_http_requests",${labels},container!="",container!="POD"})`,
      ]);
      expect(await queryFor(`${custom}/namespaces/default/pods/*/hits?labelSelector=app%3Dnone`)).toBeUndefined();
    });

    it('belong to the selected pods, also if they are too many for a query', async () => {
      for (let index = 0; index < 501; index++) server.cluster.add(pod(`web-${index}`).labels({ app: 'web' }));
      prometheus.values = { '{"pod":"web-500"}': '1', '{"pod":"other"}': '2' };
      const { body } = await server.get(`${custom}/namespaces/default/pods/*/hits?labelSelector=app%3Dweb`);
      expect(body).toMatchObject({ items: [{ describedObject: { name: 'web-500' } }] });
      expect(body).toHaveProperty('items.length', 1);
      expect(prometheus.requests[0]?.query).toContain('{__name__="hits",namespace="default",pod!=""}');
    });

    it('belong to the selected objects of any kind', async () => {
      const service = (name: string, app: string): object => ({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { namespace: 'default', name, labels: { app } },
      });
      server.cluster.add(service('front', 'web'), service('back', 'web'), service('other', 'db'));
      prometheus.values = { '{"service":"front"}': '3', '{"service":"back"}': '4' };
      const path = `${custom}/namespaces/default/services/*/hits`;
      expect(await server.get(`${path}?labelSelector=app%3Dweb`)).toMatchObject({
        status: 200,
        body: { items: [{ describedObject: { kind: 'Service', name: 'front' }, value: '3' }, { value: '4' }] },
      });
      expect(prometheus.requests[0]?.query).toMatch(/namespace="default",service=~"(front\|back|back\|front)"/);
      expect(await server.get(`${path}?labelSelector=app%3Dnone`)).toMatchObject({ status: 404 });
      expect(prometheus.requests).toHaveLength(1);
    });

    it.each([
      ['namespaces/default/services/web/hits', 'sum by (service)', 'namespace="default",service=~"web"'],
      ['namespaces/default/deployments.apps/*/hits', 'sum by (deployment)', 'namespace="default",deployment!=""'],
      ['namespaces/a/ingresses.networking.k8s.io/b/hits', 'sum by (ingress)', 'namespace="a",ingress=~"b"'],
      ['namespaces/default/metrics/hits', 'sum by (namespace)', 'namespace=~"default"'],
      ['nodes/one/hits', 'sum by (node)', 'node=~"one"'],
    ])('belong to the object of %s', async (path, sum, labels) => {
      expect(await queryFor(`${custom}/${path}`)).toContain(`${sum} ({__name__="hits",${labels}})`);
    });

    it('are not found for unknown resources', async () => {
      expect(await server.get(`${custom}/namespaces/default/widgets.example.com/a/hits`)).toMatchObject({
        status: 404,
        body: { message: 'the server could not find the metric hits for widgets.example.com a' },
      });
    });
  });

  describe('while Prometheus fails', () => {
    const path = `${external}/namespaces/default/queue_length`;
    const refusal = '{"status":"error","errorType":"timeout","error":"query timed out in query execution"}';
    it.each([
      [503, refusal, 'Prometheus refuses the query: query timed out in query execution'],
      [401, 'Unauthorized', 'Prometheus responds with 401 Unauthorized'],
      [302, '', 'Prometheus responds with 302 Found'],
      [200, '<html>', 'the response is not from Prometheus; check PROMETHEUS_URL'],
      [200, ' '.repeat(9 << 20), 'the response has more than 8388608 bytes'],
    ])('have an error that says why (%i)', async (status, body, message) => {
      prometheus.failure = [status, body];
      expect(await server.get(path)).toMatchObject({ status: 503, body: { reason: 'ServiceUnavailable', message } });
      expect(prometheus.requests).toHaveLength(1);
    });

    it('have an error if it is not reachable, or its token is missing', async () => {
      prometheus.stop();
      const message = 'Prometheus is not reachable (ECONNREFUSED)';
      expect(await server.get(path)).toMatchObject({ status: 503, body: { message } });
      rmSync(join(directory, 'token'));
      expect(await server.get(path)).toMatchObject({
        body: { message: 'the file with the token for Prometheus cannot be read (ENOENT)' },
      });
    });

    it('wait 5 seconds for a response, and then fail at once for a while', async () => {
      const { clock } = server.cluster;
      prometheus.failure = null;
      const response = server.get(path);
      while (prometheus.requests.length === 0) await new Promise((resolve) => setImmediate(resolve));
      await clock.advance(5_000);
      const failed = { status: 503, body: { message: 'Prometheus does not respond within 5 s' } };
      expect(await response).toMatchObject(failed);
      expect(await server.get(path)).toMatchObject(failed);
      expect(prometheus.requests).toHaveLength(1);
      prometheus.failure = undefined;
      prometheus.values = { '{}': '1' };
      await clock.advance(10_000);
      expect(await server.get(path)).toMatchObject({ status: 200 });
    });
  });

  it('scale a Deployment, whose autoscaler shows why it cannot', async () => {
    const lab = new AutoscalingLab({ metrics: [queueLength] }).runPods(1);
    lab.metricsServer = async (path) => {
      const { status, body } = await server.get(path);
      if (status !== 200) throw new ApiError(body as Status);
      return body as object;
    };
    prometheus.failure = [401, ''];
    await lab.pass();
    expect(lab.conditions[1]).toBe(
      'ScalingActive=False FailedGetExternalMetric: the HPA was unable to compute the replica count: unable to get external metric default/queue_length/&LabelSelector{MatchLabels:map[string]string{queue: mail,},MatchExpressions:[]LabelSelectorRequirement{},}: unable to fetch metrics from external metrics API: Prometheus responds with 401 Unauthorized',
    );
    prometheus.failure = undefined;
    prometheus.values = { '{}': '35' };
    await lab.pass();
    expect(lab.replicas).toBe(4);
    lab.stop();
  });

  it('have APIs that are registered once an autoscaler needs them', async () => {
    const { cluster } = server;
    const registered = async (): Promise<(string | undefined)[]> => {
      await server.endpoint();
      await cluster.clock.advance(11_000);
      const names = cluster.list(resources.apiServices).map(({ metadata }) => metadata?.name);
      return names.filter((name) => /custom|external/.test(name ?? ''));
    };
    expect(await registered()).toEqual([]);
    cluster.add(autoscaler('web', { metrics: [queueLength] }));
    expect(await registered()).toEqual(['v1beta1.external.metrics.k8s.io']);
  });

  it('do not delay a stop', async () => {
    prometheus.failure = null;
    const response = server.get(`${external}/namespaces/default/queue_length`);
    while (prometheus.requests.length === 0) await new Promise((resolve) => setImmediate(resolve));
    await server.stop();
    expect(await response).toMatchObject({ status: 503 });
  });
});

test('without Prometheus there are only metrics of annotated pods', async () => {
  const server = new TestServer(await createTestKeys());
  server.cluster.add(autoscaler('web', { metrics: [queueLength] }));
  await server.start();
  await server.endpoint();
  await server.cluster.clock.advance(11_000);
  const names = server.cluster.list(resources.apiServices).map(({ metadata }) => metadata?.name);
  expect(names).not.toContain('v1beta1.external.metrics.k8s.io');
  const message = 'no Prometheus server is configured (PROMETHEUS_URL)';
  expect(await server.get(`${external}/namespaces/default/queue_length`)).toMatchObject({ body: { message } });
  const notFound = { status: 404, body: '404 page not found\n' };
  expect(await server.get(`${custom}/namespaces/default/services/web/hits`)).toEqual(notFound);
  expect(await server.get(`${custom}/namespaces/default/pods/web/hits`)).toMatchObject({
    body: { message: 'the server could not find the metric hits for pods web' },
  });
  await server.stop();
});
