import { once } from 'node:events';
import https from 'node:https';
import { type Harness, startHarness } from '../testing/harness';
import { startWebhookServer, type WebhookServerFixture } from '../testing/webhook-server';

const pods = '/api/v1/namespaces/default/pods';
const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';

describe('admission of connections', () => {
  let harness: Harness;
  let server: WebhookServerFixture;
  const received: Record<string, unknown>[] = [];

  beforeAll(async () => {
    server = await startWebhookServer((_path, review) => {
      const { request } = review as { request: Record<string, unknown> };
      received.push(request);
      const allowed = request['name'] !== 'closed';
      const response = { uid: request['uid'], allowed, status: { message: 'no visitors' } };
      return { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response };
    });
    harness = await startHarness();
    const rule = { apiGroups: ['*'], apiVersions: ['*'], operations: ['CONNECT', 'CREATE'], resources: ['pods/*'] };
    const body = {
      metadata: { name: 'visitors' },
      webhooks: [
        {
          name: 'visitors.example.com',
          rules: [rule],
          clientConfig: { url: server.url, caBundle: server.caBundle },
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
        },
      ],
    };
    expect((await harness.call('POST', configurations, { body })).status).toBe(201);
  });
  afterAll(async () => {
    await harness.stop();
    await server.stop();
  });
  beforeEach(() => {
    received.length = 0;
  });

  it.each([
    ['exec?command=ls&command=-l&stdout=1&tty=false', 'PodExecOptions', { stdout: true, command: ['ls', '-l'] }],
    ['attach?container=main&stdin=true', 'PodAttachOptions', { stdin: true, container: 'main' }],
    ['portforward?ports=80', 'PodPortForwardOptions', { ports: [80] }],
    ['proxy', 'PodProxyOptions', {}],
    ['proxy/a/b?c=d', 'PodProxyOptions', { path: '/a/b' }],
  ])('shows the options of %s', async (request, kind, options) => {
    await harness.call('POST', `${pods}/missing/${request}`);
    const [subResource] = request.split(/[/?]/);
    expect(received).toEqual([
      expect.objectContaining({
        kind: { group: '', version: 'v1', kind },
        resource: { group: '', version: 'v1', resource: 'pods' },
        ...{ subResource, name: 'missing', namespace: 'default', operation: 'CONNECT' },
        object: { kind, apiVersion: 'v1', ...options },
        oldObject: null,
        options: null,
      }),
    ]);
  });

  it('denies upgrade requests', async () => {
    const request = https.get(`${harness.gateway.url}${pods}/closed/attach?stdin=true`, {
      headers: { authorization: 'Bearer admin', connection: 'Upgrade', upgrade: 'websocket' },
      ca: harness.ca.certificatePem,
    });
    const [response] = (await once(request, 'response')) as [NodeJS.ReadableStream & { statusCode: number }];
    let text = '';
    for await (const part of response) text += String(part);
    expect([response.statusCode, JSON.parse(text)]).toEqual([
      400,
      expect.objectContaining({
        message: 'admission webhook "visitors.example.com" denied the request: no visitors',
      }),
    ]);
  });

  it('names the kind of an eviction', async () => {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'missing' } };
    await harness.call('POST', `${pods}/missing/eviction`, { body });
    expect(received[0]).toMatchObject({
      kind: { group: 'policy', version: 'v1', kind: 'Eviction' },
      requestKind: { group: 'policy', version: 'v1', kind: 'Eviction' },
      subResource: 'eviction',
    });
  });
});
