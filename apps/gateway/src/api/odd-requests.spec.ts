import { createBusClient } from '#client';
import { resources } from '#api';
import { systemClock } from '#machinery';
import { type TestResponse, type Harness, configMap, configMaps, startHarness } from '../testing/harness';

const clusterRoles = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const mergePatch = 'application/merge-patch+json';

describe('requests that clients rarely send', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness(async (store) => {
      // Written by a version that encoded names in Latin-1.
      const role =
        '{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"été"},"rules":null}';
      const key = '/registry/rbac.authorization.k8s.io/clusterroles/été';
      await store.txn({ compare: [], success: [{ type: 'put', request: { key, value: Buffer.from(role) } }] });
    });
  });
  afterAll(() => harness.stop());

  const call = (method: string, path: string, body?: unknown, contentType?: string): Promise<TestResponse> =>
    harness.call(method, path, { body, ...(contentType === undefined ? {} : { contentType }) });

  it.each(['%E8%AE%BE', '%F0%9F%98%80', '%00', '%FF'])('finds no object named %s', async (name) => {
    const found = await Promise.all([
      call('GET', `${configMaps}/${name}`),
      call('DELETE', `${configMaps}/${name}`),
      call('PATCH', `${configMaps}/${name}`, { data: {} }, mergePatch),
      call('GET', `/api/v1/namespaces/${name}/configmaps/a`),
    ]);
    expect(found.map(({ status }) => status)).toEqual([404, 404, 404, 404]);
  });

  it('indents JSON only for the words that Go takes for true', async () => {
    const lines = async (query: string): Promise<number> =>
      (await call('GET', `${configMaps}/none?pretty=${query}`)).text.split('\n').length;
    expect(await Promise.all(['%00', 'yes', 'false', ''].map(lines))).toEqual([2, 2, 2, 2]);
    expect(await lines('true')).toBeGreaterThan(5);
  });

  it('checks the options of reviews, and warns about unknown fields', async () => {
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const response = await call('POST', path, { spec: {} });
    expect([response.status, response.headers['warning']]).toEqual([201, '299 - "unknown field \\"spec\\""']);
    expect((await call('POST', `${path}?fieldManager=${'m'.repeat(200)}`, { metadata: 1 })).status).toBe(422);
  });

  it.each([
    ['{"kind":"Nope"}', 400, 'no kind "Nope" is registered for version "meta.k8s.io/v1" in scheme'],
    ['{"gracePeriodSeconds":"x"}', 400, 'json: cannot unmarshal string into Go struct field DeleteOptions.grace'],
    ['{', 400, "couldn't get version/kind; json parse error: unexpected end of JSON input"],
  ])('explains why the options of a deletion are invalid: %s', async (body, status, message) => {
    const response = await call('DELETE', `${configMaps}/none`, body);
    expect([response.status, (response.body.message as string).slice(0, message.length)]).toEqual([status, message]);
    expect((await call('DELETE', `${configMaps}/none`, body, 'text/plain')).status).toBe(415);
  });

  it('rejects new objects whose names are not DNS names', async () => {
    const body = configMap('设');
    const created = await call('POST', configMaps, body);
    const applied = await call('PATCH', `${configMaps}/%E8%AE%BE?fieldManager=a`, body, 'application/apply-patch+yaml');
    expect([created.status, applied.status]).toEqual([422, 422]);
    expect(created.body.message).toContain('ConfigMap "设" is invalid: metadata.name: Invalid value: "设"');
  });

  it('stores roles whose names are not ASCII, and lists them in pages', async () => {
    for (const name of ['设', '设置']) await call('POST', clusterRoles, { metadata: { name }, rules: [] });
    expect((await call('GET', `${clusterRoles}/${encodeURIComponent('设')}`)).body.metadata.name).toBe('设');
    const names: string[] = [];
    for (let token = ''; ;) {
      const { body } = await call('GET', `${clusterRoles}?limit=1&continue=${token}`);
      names.push(body.items[0].metadata.name as string);
      token = (body.metadata.continue as string | undefined) ?? '';
      if (token === '') break;
    }
    expect(names.filter((name) => /[^\0-\x7f]/.test(name))).toEqual(['été', '设', '设置']);
    expect(new Set(names).size).toBe(names.length);
  });

  it('finds roles whose names an older version encoded in Latin-1', async () => {
    expect((await call('GET', `${clusterRoles}/${encodeURIComponent('été')}`)).status).toBe(200);
    expect((await call('DELETE', `${clusterRoles}/${encodeURIComponent('été')}`)).status).toBe(200);
  });

  it('rejects malformed CRDs', async () => {
    const { status, body } = await call('POST', definitions, { metadata: { name: 'x' } });
    expect(status).toBe(422);
    expect(body.message).toContain('spec.versions: Invalid value: null: must have exactly one version marked as');
  });

  it.each([mergePatch, 'application/strategic-merge-patch+json'])(
    'rejects a kind that is not a string in %s',
    async (type) => {
      await call('POST', configMaps, configMap('typed'));
      expect((await call('PATCH', `${configMaps}/typed`, { kind: {} }, type)).status).toBe(422);
      expect((await call('PATCH', `${configMaps}/typed`, { apiVersion: 7 }, type)).status).toBe(422);
    },
  );

  it('reports a missing object before a malformed patch, and an unknown patch type before both', async () => {
    expect((await call('PATCH', `${configMaps}/none`, '{', mergePatch)).status).toBe(404);
    expect((await call('PATCH', `${configMaps}/none?dryRun=x`, '{', 'text/plain')).status).toBe(415);
  });

  it.each(['', '/scale'])('reports a patch over the size limit before a missing object (%s)', async (subresource) => {
    const path = `/apis/apps/v1/namespaces/default/deployments/none${subresource}`;
    expect((await call('PATCH', path, ' '.repeat(3 * 1024 * 1024 + 1), mergePatch)).status).toBe(413);
  });

  it('has no paths for single objects of kinds that are only created', async () => {
    expect((await call('GET', '/apis/authentication.k8s.io/v1/tokenreviews/x')).status).toBe(404);
    expect((await call('GET', '/apis/authentication.k8s.io/v1/tokenreviews')).status).toBe(405);
  });

  it('continues after the last key when the token has expired', async () => {
    for (const name of ['p1', 'p2', 'p3', 'p4']) await call('POST', configMaps, configMap(name, {}, { page: 'a' }));
    const list = (token: string): Promise<TestResponse> =>
      call('GET', `${configMaps}?labelSelector=page%3Da&limit=2&continue=${token}`);
    const expired = Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv: 1, start: 'p2\0' })).toString('base64url');
    await harness.store.compact((await call('GET', configMaps)).body.metadata.resourceVersion - 1);
    const gone = await list(expired);
    expect(gone.status).toBe(410);
    const rest = await list(gone.body.metadata.continue as string);
    expect(rest.body.items).toMatchObject([{ metadata: { name: 'p3' } }, { metadata: { name: 'p4' } }]);
  });

  it.each([
    ['null', 'server does not recognize this encoded version ""'],
    ['{"v":x', "invalid character 'x' looking for beginning of value"],
    [
      '{"v":"meta.k8s.io/v1","rv":"5","start":"x"}',
      'json: cannot unmarshal string into Go struct field continueToken.rv of type int64',
    ],
    ['{"v":"meta.k8s.io/v1","rv":5,"start":"../x"}', '../x'],
  ])('rejects the continue token %s', async (token, cause) => {
    const { status, body } = await call('GET', `${configMaps}?continue=${Buffer.from(token).toString('base64url')}`);
    expect([status, body.message]).toEqual([400, `invalid continue token: continue key is not valid: ${cause}`]);
  });

  it('waits for the revision of a continue token, and then says that it is too large', async () => {
    const token = Buffer.from('{"v":"meta.k8s.io/v1","rv":9007199254740993,"start":"x"}').toString('base64url');
    const { status, body } = await call('GET', `${configMaps}?continue=${token}`);
    expect([status, body.reason]).toEqual([504, 'Timeout']);
  });

  it('cuts lists on the bus by bytes, so that they fit into messages', async () => {
    const large = 'x'.repeat(300 << 10);
    for (let i = 0; i < 5; i++) await call('POST', configMaps, configMap(`large-${i}`, { large }, { size: 'large' }));
    const sizes: number[] = [];
    const bus: typeof harness.bus = Object.create(harness.bus) as typeof harness.bus;
    bus.request = async (...request) => {
      const response = await harness.bus.request(...request);
      sizes.push(JSON.stringify(response).length);
      return response;
    };
    const client = createBusClient({ bus, user: 'admin', clock: systemClock, random: Math.random, userAgent: 'test' });
    const { items } = await client.list(resources.configMaps, { labelSelector: 'size=large' });
    expect(items).toHaveLength(5);
    expect(sizes).toHaveLength(3);
    expect(Math.max(...sizes)).toBeLessThan(1 << 20);
  });

  it.each<[string, string, unknown, string | undefined, number]>([
    ['a field selector', `${configMaps}?fieldSelector=__proto__=1`, undefined, undefined, 400],
    ['a patch type', `${configMaps}/a`, {}, 'constructor', 415],
    [
      'the type of a Secret',
      '/api/v1/namespaces/default/secrets',
      { metadata: { name: 's' }, type: 'constructor' },
      '',
      201,
    ],
    [
      'the kind of a bound object',
      '/api/v1/namespaces/default/serviceaccounts/bound/token',
      { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'constructor', name: 'a' } } },
      '',
      400,
    ],
  ])('does not look up %s in Object.prototype', async (_what, path, body, type, status) => {
    await call('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'bound' } });
    const method = body === undefined ? 'GET' : type === '' ? 'POST' : 'PATCH';
    expect((await call(method, path, body, type === '' ? undefined : type)).status).toBe(status);
  });

  it.each<[string, string, object, number]>([
    ['bytes', configMaps, { binaryData: { a: null } }, 201],
    [
      'the target of a metric',
      '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers',
      {
        spec: {
          maxReplicas: 1,
          scaleTargetRef: { kind: 'Deployment', name: 'd', apiVersion: 'apps/v1' },
          metrics: [{ type: 'ContainerResource', containerResource: { name: 'cpu', container: 'c', target: null } }],
        },
      },
      422,
    ],
    [
      'the terms of a node selector',
      '/apis/resource.k8s.io/v1/resourceslices',
      { spec: { driver: 'a.b', pool: { name: 'p' }, nodeSelector: { nodeSelectorTerms: null } } },
      422,
    ],
    [
      'the counters of a counter set',
      '/apis/resource.k8s.io/v1/resourceslices',
      { spec: { driver: 'a.b', pool: { name: 'p' }, sharedCounters: [{ name: 'c', counters: null }] } },
      422,
    ],
  ])('reads null for %s as not set', async (_what, path, fields, status) => {
    const body = { metadata: { name: 'nulls' }, ...fields };
    expect((await call('POST', `${path}?dryRun=All`, body)).status).toBe(status);
  });

  it('treats empty strings like absent fields where upstream omits them', async () => {
    const labels = { app: 'a' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    const spec = { selector: { matchLabels: labels }, template, strategy: { type: '' } };
    const body = { metadata: { name: 'd' }, spec };
    const created = await call('POST', '/apis/apps/v1/namespaces/default/deployments', body);
    expect(created.body.spec.strategy.type).toBe('RollingUpdate');
  });

  it('rejects flow schemas with rules that name no URLs', async () => {
    const rules = [{ subjects: [{ kind: 'User', user: { name: 'a' } }], nonResourceRules: [{ verbs: ['get'] }] }];
    const body = { metadata: { name: 'f' }, spec: { priorityLevelConfiguration: { name: 'exempt' }, rules } };
    expect((await call('POST', '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas', body)).status).toBe(422);
  });

  it('keeps the system priority classes', async () => {
    const path = '/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical';
    const { status, body } = await call('DELETE', path);
    expect([status, body.message]).toEqual([
      403,
      'priorityclasses.scheduling.k8s.io "system-node-critical" is forbidden: this is a system priority class and cannot be deleted',
    ]);
  });

  it('names the node and its UID in tokens that are bound to a pod', async () => {
    const node = await call('POST', '/api/v1/nodes', { metadata: { name: 'n' } });
    await call('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'a' } });
    const pod = {
      metadata: { name: 'bound' },
      spec: { nodeName: 'n', serviceAccountName: 'a', containers: [{ name: 'c', image: 'i' }] },
    };
    expect((await call('POST', '/api/v1/namespaces/default/pods', pod)).status).toBe(201);
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'bound' };
    const issued = await call('POST', '/api/v1/namespaces/default/serviceaccounts/a/token', {
      spec: { boundObjectRef },
    });
    const spec = { token: issued.body.status.token as string };
    const review = await call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec });
    expect(review.body.status.user.extra).toMatchObject({
      'authentication.kubernetes.io/node-name': ['n'],
      'authentication.kubernetes.io/node-uid': [node.body.metadata.uid],
    });
  });

  it('finds no cluster-scoped resources in a namespace', async () => {
    expect((await call('GET', '/api/v1/namespaces/default/nodes')).status).toBe(404);
  });

  it('does not create an object by apply if a uid is given', async () => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'former', uid: 'x' } };
    const applied = await call('PATCH', `${configMaps}/former?fieldManager=a`, body, 'application/apply-patch+yaml');
    expect([applied.status, applied.body.message]).toEqual([
      409,
      'Operation cannot be fulfilled on configmaps "former": uid mismatch: the provided object specified uid x, and no existing object was found',
    ]);
  });

  it('rejects clients that accept no known media type', async () => {
    const { status, text } = await harness.call('GET', configMaps, { accept: 'text/plain' });
    expect([status, text]).toEqual([406, expect.stringContaining('406: Not Acceptable')]);
  });

  it('rejects unqualified finalizers on update, too', async () => {
    await call('POST', configMaps, configMap('final'));
    const body = { metadata: { name: 'final', finalizers: ['hold'] } };
    expect((await call('PUT', `${configMaps}/final`, body)).body.details.causes).toEqual([
      expect.objectContaining({ field: 'metadata.finalizers[0]' }),
    ]);
  });
});
