import { healthResponse } from '#telemetry';
import { type ApiRequest } from '../../core/request/api-request';
import { type RawResult } from '../../core/request/api-result';
import { healthChecks, healthRoute, type HealthSources } from './health';

const healthy = { storeCheck: () => Promise.resolve(), problems: () => [], isStopping: () => false };

async function status(path: string, sources: Partial<HealthSources>, query = ''): Promise<number | undefined> {
  return (await healthResponse(healthChecks({ ...healthy, ...sources }), path, new URLSearchParams(query)))?.status;
}

it('is not ready without the store, unless its checks are excluded', async () => {
  const storeCheck = (): Promise<void> => Promise.reject(new Error('no response'));
  expect(await status('/readyz', {})).toBe(200);
  expect(await status('/readyz', { storeCheck })).toBe(500);
  expect(await status('/readyz', { storeCheck }, 'exclude=etcd&exclude=etcd-readiness')).toBe(200);
});

it('is alive but not ready while the caches do not follow the store', async () => {
  const problems = (): string[] => ['the watch has ended'];
  expect(await status('/readyz', { problems })).toBe(500);
  expect(await status('/livez', { problems })).toBe(200);
});

it('serves the results of checks as metrics', async () => {
  const route = healthRoute(healthChecks({ ...healthy, isStopping: () => true }));
  const get = (path: string) => route({ path, query: new URLSearchParams() } as ApiRequest);
  await get('/readyz');
  const text = String(((await get('/metrics/slis')) as RawResult).body);
  expect(text).toContain('kubernetes_healthcheck{name="shutdown",type="readyz"} 0');
  expect(text).toContain('kubernetes_healthchecks_total{name="ping",status="success",type="readyz"} 1');
});
