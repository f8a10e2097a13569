import { FakeBrowser, podType } from './environment.fixture';
import { type ApiError } from './status';

const failure = (browser: FakeBrowser) =>
  browser.client.get(podType, { namespace: 'shop', name: 'a' }).catch((error: ApiError) => error) as Promise<ApiError>;

describe('KubernetesClient', () => {
  it('sends the CSRF token only with requests that change something', async () => {
    const browser = new FakeBrowser(() => ({}));
    await browser.client.get(podType, { namespace: 'a/b', name: 'x' });
    await browser.client.patch(podType, { namespace: 'shop', name: 'x' }, { spec: {} }, { query: { dryRun: 'All' } });
    const [get, patch] = browser.requests;
    expect(get?.url.pathname).toBe('/kubernetes/api/v1/namespaces/a%2Fb/pods/x');
    expect(get?.init.headers).toEqual({ accept: 'application/json' });
    expect(patch?.url.search).toBe('?dryRun=All');
    expect(patch?.init).toMatchObject({
      body: '{"spec":{}}',
      headers: { 'content-type': 'application/merge-patch+json', 'x-csrf-token': 'token' },
    });
  });

  it('reports a refusal with its causes', async () => {
    const causes = [{ reason: 'FieldValueInvalid', message: 'must be positive', field: 'spec.replicas' }];
    const status = { kind: 'Status', code: 422, reason: 'Invalid', message: 'invalid', details: { causes } };
    expect(await failure(new FakeBrowser(() => status))).toMatchObject({ code: 422, reason: 'Invalid', causes });
  });

  it('reports responses of proxies as text', async () => {
    const browser = new FakeBrowser(() => new Response('<h1>Bad Gateway</h1>', { status: 502 }));
    expect(await failure(browser)).toMatchObject({ code: 502, message: '<h1>Bad Gateway</h1>' });
  });

  it('reports a server that cannot be reached', async () => {
    const error = await failure(new FakeBrowser(() => new TypeError('Failed to fetch')));
    expect(error).toMatchObject({ name: 'ApiError', code: 0, message: 'Failed to fetch' });
  });

  it('tells when the session has ended', async () => {
    const browser = new FakeBrowser(() => ({ kind: 'Status', code: 401 }));
    await failure(browser);
    expect(browser.unauthorized).toBe(1);
  });
});
