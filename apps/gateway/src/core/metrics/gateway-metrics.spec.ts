import { FakeClock } from '#testing';
import { emptyTable } from '../../testing/empty-table';
import { type ApiRequest } from '../request/api-request';
import { GatewayMetrics } from './gateway-metrics';

function setUp() {
  const clock = new FakeClock();
  const metrics = new GatewayMetrics(clock, emptyTable());
  const linesOf = async (name: string): Promise<string[]> =>
    (await metrics.registry.metrics()).split('\n').filter((line) => line.startsWith(name));
  return { clock, metrics, linesOf };
}

const request = (method: string, url: string): ApiRequest => {
  const { pathname: path, searchParams: query } = new URL(url, 'https://gateway');
  return { method, path, query } as ApiRequest;
};

test('requests have the labels of kube-apiserver', async () => {
  const { clock, metrics, linesOf } = setUp();
  const url = '/apis/apps/v1/namespaces/a/deployments?dryRun=All';
  const finish = metrics.begin('POST', url);
  await clock.advance(70);
  finish(request('POST', url), 201);
  const [line = ''] = await linesOf('apiserver_request_total');
  for (const label of ['verb="POST"', 'group="apps"', 'scope="namespace"', 'dry_run="All"', 'code="201"']) {
    expect(line).toContain(label);
  }
  const [below, above] = await linesOf('apiserver_request_sli_duration_seconds_bucket');
  expect([below, above]).toEqual([expect.stringMatching(/le="0\.05".* 0$/), expect.stringMatching(/le="0\.1".* 1$/)]);
});

test('requests in flight are divided into reads and writes, without watches', async () => {
  const { metrics, linesOf } = setUp();
  const inflight = async (): Promise<string[]> => (await linesOf('apiserver_current')).map((line) => line.slice(-1));
  const finish = metrics.begin('PUT', '/api/v1/nodes/n');
  metrics.begin('GET', '/api/v1/pods?watch=1');
  expect(await inflight()).toEqual(['0', '1']);
  finish(undefined, 401);
  expect(await inflight()).toEqual(['0', '0']);
});

test('the duration of a watch is not a latency', async () => {
  const { metrics, linesOf } = setUp();
  metrics.begin('GET', '/api/v1/pods?watch=1')(request('GET', '/api/v1/pods?watch=1'), 200);
  expect(await linesOf('apiserver_request_total')).toHaveLength(1);
  expect(await linesOf('apiserver_request_duration_seconds_bucket')).toEqual([]);
});

test('invalid values of dryRun share a label', async () => {
  const { metrics, linesOf } = setUp();
  for (const value of ['a', 'b']) {
    const url = `/api/v1/nodes?dryRun=${value}`;
    metrics.begin('POST', url)(request('POST', url), 422);
  }
  expect(await linesOf('apiserver_request_total')).toEqual([expect.stringMatching(/dry_run="invalid".* 2$/)]);
});

test('the number of series is limited, whatever resources clients name', async () => {
  const { metrics } = setUp();
  for (let index = 0; index < 5100; index++) {
    const url = `/api/v1/r${index}`;
    metrics.begin('GET', url)(request('GET', url), 403);
  }
  const [, , ...lines] = (await metrics.registry.getSingleMetricAsString('apiserver_request_total')).split('\n');
  expect(lines).toHaveLength(5001);
  expect(lines.at(-1)).toMatch(/resource="".* 100$/);
});
