import { type EventMessage, eventSubject } from '#bus';
import { createBusClient } from '#client';
import { systemClock } from '#machinery';
import { request } from 'undici';
import { type TestResponse, type Harness, startHarness } from '../../testing/harness';
import { startWebhookServer, type WebhookServerFixture } from '../../testing/webhook-server';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const [v1, v2] = ['v1', 'v2'].map((version) => `/apis/example.com/${version}/namespaces/default/tabs`) as [
  string,
  string,
];
const apply = { contentType: 'application/apply-patch+yaml' };

interface Tab {
  readonly apiVersion: string;
  readonly metadata: { readonly name: string };
  readonly spec: { readonly host?: string; readonly port?: string; readonly hostPort?: string };
}

interface Review {
  readonly request: { readonly uid: string; readonly desiredAPIVersion: string; readonly objects: readonly Tab[] };
}

/** `hostPort` in v1 is `host` and `port` in v2. */
function convert({ request: { uid, desiredAPIVersion: apiVersion, objects } }: Review): object {
  const convertedObjects = objects.map(({ spec: { host, port, hostPort, ...rest }, ...object }) => {
    const [first, second] = hostPort?.split(':') ?? [];
    const spec = apiVersion.endsWith('v1') ? { hostPort: `${host}:${port}` } : { host: first, port: second };
    return { ...object, apiVersion, spec: { ...rest, ...spec } };
  });
  return { uid, result: { status: 'Success' }, convertedObjects };
}

describe('a conversion webhook', () => {
  let harness: Harness;
  let server: WebhookServerFixture;
  const received: Review['request'][] = [];
  let respond: (review: Review) => object | string = convert;

  beforeAll(async () => {
    harness = await startHarness();
    server = await startWebhookServer((_path, body) => {
      const review = body as Review;
      received.push(review.request);
      const response = respond(review);
      const head = { kind: 'ConversionReview', apiVersion: 'apiextensions.k8s.io/v1' };
      return typeof response === 'string' ? response : { ...head, response };
    });
    const text = { type: 'string' };
    const version = (name: string, fields: object): object => ({
      name,
      served: true,
      storage: name === 'v1',
      schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties: fields } } } },
    });
    const clientConfig = { url: server.url, caBundle: server.caBundle };
    const body = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'tabs.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'tabs', kind: 'Tab' },
        conversion: { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } },
        versions: [
          version('v1', { hostPort: text, size: text }),
          version('v2', { host: text, port: text, size: text, added: { ...text, default: 'x' } }),
        ],
      },
    };
    expect((await harness.call('POST', definitions, { body })).status).toBe(201);
    while ((await harness.call('GET', v2)).status !== 200) await new Promise((resolve) => setTimeout(resolve, 5));
    await create(v1, 'a', { hostPort: 'h:80' });
  });
  beforeEach(() => {
    respond = convert;
    received.length = 0;
  });
  afterAll(async () => {
    await harness.stop();
    await server.stop();
  });

  const create = (path: string, name: string, spec: object): Promise<TestResponse> =>
    harness.call('POST', path, {
      body: { apiVersion: path.split('/').slice(2, 4).join('/'), kind: 'Tab', metadata: { name }, spec },
    });

  it('converts objects that are read or written in another version', async () => {
    expect((await harness.call('GET', `${v2}/a`)).body).toMatchObject({
      apiVersion: 'example.com/v2',
      spec: { host: 'h', port: '80' },
    });
    const created = await create(v2, 'b', { host: 'x', port: '1', size: '3' });
    // `added` has no counterpart in the stored version.
    expect([created.status, created.body.spec]).toEqual([201, { host: 'x', port: '1', size: '3' }]);
    expect((await harness.call('GET', `${v1}/b`)).body.spec).toEqual({ hostPort: 'x:1', size: '3' });
    const body = { spec: { port: '2' } };
    const patched = await harness.call('PATCH', `${v2}/b`, { body, contentType: 'application/merge-patch+json' });
    expect(patched.body.spec).toMatchObject({ host: 'x', port: '2' });
    expect((await harness.call('DELETE', `${v2}/b`)).status).toBe(200);
  });

  it('converts a list at once', async () => {
    for (const name of ['c', 'd', 'e']) await create(v1, name, { hostPort: `${name}:1` });
    const { body } = await harness.call('GET', `${v2}?limit=3`);
    const hosts = (items: unknown): unknown[] => (items as readonly Tab[]).map(({ spec }) => spec.host);
    expect(hosts(body.items)).toEqual(['h', 'c', 'd']);
    expect(received.map(({ objects }) => objects.length)).toEqual([2]);
    const rest = await harness.call('GET', `${v2}?limit=3&continue=${body.metadata.continue}`);
    expect(hosts(rest.body.items)).toEqual(['e']);
  });

  it('keeps the managers of fields in both versions', async () => {
    const object = (version: string, spec: object): object => ({
      apiVersion: `example.com/${version}`,
      kind: 'Tab',
      metadata: { name: 'managed' },
      spec,
    });
    const first = await harness.call('PATCH', `${v1}/managed?fieldManager=one`, {
      ...apply,
      body: object('v1', { hostPort: 'm:1' }),
    });
    expect(first.status).toBe(201);
    const body = object('v2', { port: '2' });
    const refused = await harness.call('PATCH', `${v2}/managed?fieldManager=two`, { ...apply, body });
    expect([refused.status, refused.body.message]).toEqual([
      409,
      'Apply failed with 1 conflict: conflict with "one": .spec.hostPort',
    ]);
  });

  it('converts the events of watches in their order', async () => {
    const { body } = await harness.call('GET', v1);
    const from = body.metadata.resourceVersion;
    for (const name of ['w1', 'w2']) await create(v1, name, { hostPort: `${name}:1` });
    await harness.call('DELETE', `${v1}/w1`);
    const watched = await request(`${harness.gateway.url}${v2}?watch=true&timeoutSeconds=1&resourceVersion=${from}`, {
      dispatcher: harness.dispatcher,
      headers: { authorization: 'Bearer admin' },
    });
    const lines = (await watched.body.text()).trim().split('\n');
    const events = lines.map((line) => JSON.parse(line) as { type: string; object: Tab });
    expect(events.map(({ type, object }) => [type, object.apiVersion, object.spec.host])).toEqual([
      ['ADDED', 'example.com/v2', 'w1'],
      ['ADDED', 'example.com/v2', 'w2'],
      ['DELETED', 'example.com/v2', 'w1'],
    ]);
  });

  it('sends watchers an initial state that is larger than the backlog of a slow client', async () => {
    const names = Array.from({ length: 10 }, (_, index) => `large-${index}`);
    for (const name of names) await create(v1, name, { hostPort: 'large:1', size: 'x'.repeat(1_000_000) });
    const { body } = await request(`${harness.gateway.url}${v2}?watch=true`, {
      dispatcher: harness.dispatcher,
      headers: { authorization: 'Bearer admin' },
    });
    // The watch is ended before the server does it.
    body.on('error', () => undefined);
    let received = 0;
    for await (const chunk of body) {
      received += (chunk as Buffer).length;
      if (received > 10_000_000) break;
    }
    expect(received).toBeGreaterThan(10_000_000);
    for (const name of names) await harness.call('DELETE', `${v1}/${name}`);
  });

  it.each<[string, (review: Review) => object | string]>([
    ['failed: no way', ({ request: { uid } }) => ({ uid, result: { status: 'Failed', message: 'no way' } })],
    ["failed: response.result.status was '', not 'Success'", ({ request: { uid } }) => ({ uid })],
    ['returned 0 objects, expected 1', (review) => ({ ...convert(review), convertedObjects: [] })],
    [
      'returned invalid object: must have the same name: f != g',
      (review) => JSON.parse(JSON.stringify(convert(review)).replace('"name":"f"', '"name":"g"')) as object,
    ],
    [
      'returned invalid object at index 0: invalid groupVersion (expected example.com/v1, received example.com/v2)',
      (review) => ({ ...convert(review), convertedObjects: review.request.objects }),
    ],
  ])('%s', async (message, respondWith) => {
    respond = respondWith;
    const refused = await create(v2, 'f', { host: 'f', port: '1' });
    expect([refused.status, refused.body.message]).toEqual([
      500,
      `conversion webhook for example.com/v2, Kind=Tab ${message}`,
    ]);
  });

  it('fails requests with a response that is no JSON', async () => {
    respond = () => 'hello';
    const refused = await create(v2, 'f', { host: 'f', port: '1' });
    const problem = "couldn't get version/kind; json parse error: invalid character 'h' looking for beginning of value";
    expect([refused.status, refused.body.message]).toEqual([500, expect.stringContaining(problem)]);
  });

  it('converts the objects of events on the bus, which readers then request', async () => {
    const { bus } = harness;
    const definition = (await harness.call('GET', `${definitions}/tabs.example.com`)).body;
    const names = { plural: 'panes', singular: 'pane', kind: 'Pane', listKind: 'PaneList' };
    // Events are in the first version, and objects are stored in the second.
    const spec = { ...definition.spec, names, versions: [...definition.spec.versions].reverse() };
    const panes = v1.replace('tabs', 'panes');
    await harness.call('POST', definitions, { body: { ...definition, metadata: { name: 'panes.example.com' }, spec } });
    while ((await harness.call('GET', panes)).status !== 200) await new Promise((resolve) => setTimeout(resolve, 5));
    const messages: EventMessage[] = [];
    const subscription = bus.subscribe(eventSubject('example.com', 'panes'), ({ payload }) => {
      messages.push(payload as EventMessage);
    });
    const body = { apiVersion: 'example.com/v1', kind: 'Pane', metadata: { name: 'a' }, spec: { hostPort: 'b:1' } };
    const created = await harness.call('POST', panes, { body });
    const revision = Number(created.body.metadata.resourceVersion);
    while (!messages.some(({ rev }) => rev >= revision)) await new Promise((resolve) => setTimeout(resolve, 5));
    subscription.close();
    expect(messages.flatMap(({ events }) => events)).toEqual([]);

    const client = createBusClient({
      bus,
      user: 'admin',
      clock: systemClock,
      random: Math.random,
      userAgent: 'test/1',
    });
    const path = `/apis/example.com/v2/panes?watch=true&resourceVersion=${revision - 1}`;
    const replay = (await client.raw({ method: 'GET', path })) as unknown as EventMessage;
    expect(replay.events.map(({ object }) => object)).toMatchObject([
      { apiVersion: 'example.com/v2', spec: { host: 'b', port: '1' } },
    ]);
  });

  it('is not needed to delete a CRD with its objects', async () => {
    respond = () => 'hello';
    expect(await harness.call('DELETE', `${definitions}/tabs.example.com`)).toMatchObject({ status: 200 });
    for (;;) {
      const { status } = await harness.call('GET', `${definitions}/tabs.example.com`);
      if (status === 404) break;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  });
});
