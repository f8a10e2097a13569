import { PassThrough } from 'node:stream';
import { request } from 'undici';
import { configMaps, type Harness, startHarness } from '../../testing/harness';
import { startWebhookServer } from '../../testing/webhook-server';

const timedOut = {
  status: 504,
  body: { reason: 'Timeout', message: 'Timeout: request did not complete within the allotted timeout' },
};

describe('the parameter timeout', () => {
  let harness: Harness;
  beforeAll(async () => (harness = await startHarness()));
  afterAll(() => harness.stop());

  it('does not affect requests that end in time, or watches', async () => {
    expect((await harness.call('GET', `${configMaps}?timeout=50s`)).status).toBe(200);
    expect((await harness.call('GET', `${configMaps}?watch=1&timeout=1ns&timeoutSeconds=1`)).status).toBe(200);
  });

  it('rejects an invalid duration', async () => {
    expect((await harness.call('GET', `${configMaps}?timeout=5`)).status).toBe(400);
  });

  it('ends a request whose time is over before it is handled', async () => {
    expect(await harness.call('GET', `${configMaps}?timeout=1ns`)).toMatchObject(timedOut);
  });

  it('ends a request whose body stalls', async () => {
    const body = new PassThrough();
    body.write('{');
    const response = await request(`${harness.gateway.url}${configMaps}?timeout=100ms`, {
      dispatcher: harness.dispatcher,
      method: 'POST',
      headers: { authorization: 'Bearer admin', 'content-type': 'application/json' },
      body,
    });
    expect({ status: response.statusCode, body: await response.body.json() }).toMatchObject(timedOut);
    body.destroy();
  });

  it('responds while a webhook is pending, and drops the write that it allows later', async () => {
    let allow = (): void => undefined;
    const allowed = new Promise<void>((resolve) => (allow = resolve));
    const server = await startWebhookServer(async (_path, review) => {
      await allowed;
      const { uid } = (review as { request: { uid: string } }).request;
      return { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response: { uid, allowed: true } };
    });
    const webhook = {
      name: 'slow.example.com',
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }],
      clientConfig: { url: server.url, caBundle: server.caBundle },
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
    };
    await harness.call('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      body: { metadata: { name: 'slow' }, webhooks: [webhook] },
    });
    const secrets = '/api/v1/namespaces/default/secrets';
    const create = (name: string, query = '') =>
      harness.call('POST', secrets + query, { body: { metadata: { name } } });
    expect(await create('late', '?timeout=200ms')).toMatchObject(timedOut);
    allow();
    // The request is counted when its work has ended.
    while (!/_terminations_total.*"secrets"/.test((await harness.call('GET', '/metrics')).text));
    expect((await harness.call('GET', `${secrets}/late`)).status).toBe(404);
    expect((await create('in-time')).status).toBe(201);
    await server.stop();
  });
});
