import { createCa, issueCertificate, kubeletClientRequest } from '#pki';
import { type TestResponse, configMap, configMaps, type Harness, startHarness } from '../../testing/harness';
import { type NodeAgentFixture, startNodeAgent } from '../../testing/node-agent';
import { startWebhookServer, type WebhookServerFixture } from '../../testing/webhook-server';

const api = '/apis/admissionregistration.k8s.io/v1';
const merge = 'application/merge-patch+json';
const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: ['configmaps'] }];

interface Review {
  readonly apiVersion: string;
  readonly request: { readonly uid: string; readonly name?: string; readonly [field: string]: unknown };
}

/** A webhook server, whose responses the tests set by path. */
interface WebhookServer extends WebhookServerFixture {
  readonly received: Review['request'][];
  readonly responses: Record<string, (request: Review['request']) => object>;
}

async function startWebhooks(): Promise<WebhookServer> {
  const received: Review['request'][] = [];
  const responses: WebhookServer['responses'] = {};
  const server = await startWebhookServer((path, review) => {
    const { apiVersion, request } = review as Review;
    received.push(request);
    if (apiVersion.endsWith('v1beta1')) return { response: { status: { message: 'asked in v1beta1' } } };
    const response = responses[path]?.(request) ?? { allowed: true };
    return { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response: { uid: request.uid, ...response } };
  });
  return { ...server, received, responses };
}

describe('admission that users register', () => {
  let harness: Harness;
  let server: WebhookServer;
  let agent: NodeAgentFixture;
  beforeAll(async () => {
    const now = Date.now();
    const ca = await createCa('test', now);
    const client = await issueCertificate(ca, kubeletClientRequest(), now);
    server = await startWebhooks();
    agent = await startNodeAgent(ca, (port) => (port === 8443 ? Number(new URL(server.url).port) : undefined));
    harness = await startHarness(undefined, { agents: () => ({ ...client, caPem: ca.certificatePem }) });
  });
  afterAll(async () => {
    await harness.stop();
    agent.stop();
    await server.stop();
  });
  const registered: string[] = [];
  afterEach(async () => {
    for (const path of registered.splice(0)) await harness.call('DELETE', path);
    server.received.length = 0;
  });

  const register = async (plural: string, body: object): Promise<void> => {
    const name = `test-${registered.length}`;
    const response = await harness.call('POST', `${api}/${plural}`, { body: { metadata: { name }, ...body } });
    expect([response.status, response.body.message]).toEqual([201, undefined]);
    registered.push(`${api}/${plural}/${name}`);
  };
  const webhook = (path: string, options: object = {}): object => ({
    name: `${path}.example.com`,
    rules,
    clientConfig: { url: `${server.url}/${path}`, caBundle: server.caBundle },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    ...options,
  });
  const create = (name: string, query = ''): Promise<TestResponse> =>
    harness.call('POST', `${configMaps}${query}`, { body: configMap(name, { a: '1' }) });

  describe('webhooks', () => {
    it('change objects in the order of their names, and again if they ask for it', async () => {
      const add = (key: string): object[] => [{ op: 'add', path: `/data/${key}`, value: 'x' }];
      const patch = (operations: object[]): object => ({
        allowed: true,
        patchType: 'JSONPatch',
        patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
      });
      server.responses['/first'] = () => patch(add(`first${server.received.length}`));
      server.responses['/second'] = () => patch(add('second'));
      const webhooks = [webhook('first', { reinvocationPolicy: 'IfNeeded' }), webhook('second')];
      await register('mutatingwebhookconfigurations', { webhooks });
      expect((await create('changed')).body.data).toEqual({ a: '1', first1: 'x', second: 'x', first3: 'x' });
      expect(server.received.map(({ object }) => Object.keys((object as { data: object }).data))).toEqual([
        ['a'],
        ['a', 'first1'],
        ['a', 'first1', 'second'],
      ]);
    });

    it('are called for objects with integers beyond 2^53', async () => {
      const jobs = [{ ...rules[0], apiGroups: ['batch'], resources: ['jobs'] }];
      await register('validatingwebhookconfigurations', { webhooks: [webhook('large', { rules: jobs })] });
      const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'c' }] } };
      const job = JSON.stringify({ metadata: { name: 'large' }, spec: { activeDeadlineSeconds: 7, template } });
      const body = job.replace(':7,', ':9007199254740993,');
      const { status } = await harness.call('POST', '/apis/batch/v1/namespaces/default/jobs', { body });
      expect([status, server.received.map(({ name }) => name)]).toEqual([201, ['large']]);
    });

    it('get the first version of AdmissionReview that they list', async () => {
      const webhooks = [webhook('old', { admissionReviewVersions: ['v2', 'v1beta1', 'v1'] })];
      await register('validatingwebhookconfigurations', { webhooks });
      expect((await create('old')).body.message).toContain('asked in v1beta1');
    });

    it.each([
      [{ allowed: true, status: null, patch: null, patchType: null, warnings: null, auditAnnotations: null }, 201],
      [{ allowed: false, status: { code: null, message: null } }, 400],
      [{ allowed: true, warnings: 5 }, 500],
    ])('may respond with %j', async (response, status) => {
      server.responses['/odd'] = () => response;
      await register('mutatingwebhookconfigurations', { webhooks: [webhook('odd')] });
      const { status: found, text } = await create('odd', '?dryRun=All');
      expect([found, text]).toEqual([status, expect.not.stringContaining('an error on the server')]);
    });

    it('get the request as upstream describes it, and may deny it', async () => {
      server.responses['/deny'] = () => ({
        allowed: false,
        status: { message: 'not today', code: 403, reason: 'Forbidden' },
        warnings: ['think again'],
      });
      await register('validatingwebhookconfigurations', { webhooks: [webhook('deny')] });
      const denied = await create('denied');
      expect([denied.status, denied.body.message]).toEqual([
        403,
        'admission webhook "deny.example.com" denied the request: not today',
      ]);
      expect(denied.headers['warning']).toBe('299 - "think again"');
      expect(server.received[0]).toMatchObject({
        kind: { group: '', version: 'v1', kind: 'ConfigMap' },
        resource: { group: '', version: 'v1', resource: 'configmaps' },
        name: 'denied',
        namespace: 'default',
        operation: 'CREATE',
        userInfo: { username: 'admin' },
        object: { data: { a: '1' } },
        oldObject: null,
        dryRun: false,
      });
    });

    it.each([
      ['Fail', 500, 'Internal error occurred: failed calling webhook "gone.example.com": failed to call webhook: '],
      ['Ignore', 201, undefined],
    ])('that cannot be reached follow their failure policy %s', async (failurePolicy, status, message) => {
      const service = { namespace: 'default', name: 'none', path: '/x' };
      await register('validatingwebhookconfigurations', {
        webhooks: [webhook('gone', { failurePolicy, clientConfig: { service } })],
      });
      const response = await create(`reached-${failurePolicy.toLowerCase()}`);
      expect(response.status).toBe(status);
      expect(response.body.message).toEqual(
        message === undefined
          ? undefined
          : `${message}Post "https://none.default.svc:443/x?timeout=10s": service "none" not found`,
      );
    });

    it('are reached through their Service', async () => {
      const send = async (method: string, path: string, body: object): Promise<void> => {
        const response = await harness.call(method, path, {
          body,
          ...(method === 'PATCH' ? { contentType: merge } : {}),
        });
        expect([response.status, response.text]).toEqual([method === 'PATCH' ? 200 : 201, expect.anything()]);
      };
      const core = '/api/v1/namespaces/default';
      const kubeletEndpoint = { Port: agent.port };
      const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }];
      await send('POST', '/api/v1/nodes', { metadata: { name: 'n1' } });
      await send('PATCH', '/api/v1/nodes/n1/status', { status: { addresses, daemonEndpoints: { kubeletEndpoint } } });
      await send('POST', `${core}/serviceaccounts`, { metadata: { name: 'default' } });
      const containers = [{ name: 'main', image: 'hooks' }];
      await send('POST', `${core}/pods`, { metadata: { name: 'hooks' }, spec: { nodeName: 'n1', containers } });
      await send('POST', `${core}/services`, { metadata: { name: 'hooks' }, spec: { ports: [{ port: 443 }] } });
      await send('POST', '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
        metadata: { name: 'hooks', labels: { 'kubernetes.io/service-name': 'hooks' } },
        addressType: 'IPv4',
        ports: [{ name: '', port: 8443 }],
        endpoints: [{ addresses: ['10.244.0.9'], targetRef: { kind: 'Pod', namespace: 'default', name: 'hooks' } }],
      });
      const service = { namespace: 'default', name: 'hooks', path: '/deny' };
      server.responses['/deny'] = () => ({ allowed: false, status: { message: 'by Service' } });
      const clientConfig = { service, caBundle: server.caBundle };
      await register('validatingwebhookconfigurations', { webhooks: [webhook('service', { clientConfig })] });
      const message = 'admission webhook "service.example.com" denied the request: by Service';
      expect((await create('through-service')).body.message).toBe(message);

      await send('PATCH', '/api/v1/nodes/n1/status', { status: { nodeInfo: { containerRuntimeVersion: 'fake://1' } } });
      const { status, headers } = await create('simulated');
      expect(status).toBe(201);
      expect(headers.warning).toContain('is skipped: the pods of service \\"hooks\\" are simulated');
    });

    it('are only asked about requests that they match', async () => {
      const webhooks = [
        webhook('label', { objectSelector: { matchLabels: { ask: 'yes' } } }),
        webhook('namespace', { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'other' } } }),
        webhook('condition', { matchConditions: [{ name: 'c', expression: 'object.metadata.name.startsWith("x")' }] }),
        webhook('resource', { rules: [{ ...rules[0], resources: ['configmaps/status', 'secrets'] }] }),
      ];
      await register('validatingwebhookconfigurations', { webhooks });
      await create('plain');
      expect(server.received).toEqual([]);
      await create('xylophone');
      expect(server.received).toHaveLength(1);
    });

    it('are not asked, and the request is denied, if conditions fail and none is false', async () => {
      const [first, second] = ['object.spec.a == 1', 'object.spec.b == 1'];
      const conditions = (...expressions: string[]): object => ({
        matchConditions: expressions.map((expression, index) => ({ name: `c${index}`, expression })),
      });
      await register('validatingwebhookconfigurations', { webhooks: [webhook('failing', conditions(first, second))] });
      const { status, body } = await create('conditions');
      const text = (expression: string): string => `expression '${expression}' resulted in error: no such key: spec`;
      expect([status, body.message]).toEqual([
        403,
        `configmaps "conditions" is forbidden: [${text(first)}, ${text(second)}]`,
      ]);
      await harness.call('PATCH', registered[0] ?? '', {
        body: { webhooks: [webhook('failing', conditions(first, 'false'))] },
        contentType: merge,
      });
      expect((await create('conditions')).status).toBe(201);
      expect(server.received).toEqual([]);
    });

    it('with side effects refuse dry runs', async () => {
      await register('validatingwebhookconfigurations', {
        webhooks: [webhook('effects', { sideEffects: 'NoneOnDryRun' })],
      });
      expect((await create('dry', '?dryRun=All')).status).toBe(201);
      expect(server.received[0]).toMatchObject({ dryRun: true });
    });
  });

  describe('ValidatingAdmissionPolicies', () => {
    const bind = (spec: object = {}): Promise<void> =>
      register('validatingadmissionpolicybindings', {
        spec: { policyName: 'test-0', validationActions: ['Deny'], ...spec },
      });
    const policy = (spec: object): Promise<void> =>
      register('validatingadmissionpolicies', { spec: { matchConstraints: { resourceRules: rules }, ...spec } });

    it('deny with the message and reason of the validation, and see variables and the old object', async () => {
      await policy({
        variables: [{ name: 'size', expression: 'size(object.data)' }],
        validations: [
          {
            expression: 'variables.size < 2',
            messageExpression: '"too many: " + string(variables.size)',
            reason: 'Forbidden',
          },
          { expression: 'oldObject == null || oldObject.data.a == object.data.a', message: 'a is fixed' },
        ],
      });
      await bind();
      expect((await create('kept')).status).toBe(201);
      const patch = (data: object): Promise<TestResponse> =>
        harness.call('PATCH', `${configMaps}/kept`, { body: { data }, contentType: merge });
      const prefix = `configmaps "kept" is forbidden: ValidatingAdmissionPolicy 'test-0' with binding 'test-1' denied request: `;
      const [many, fixed] = [await patch({ b: '2' }), await patch({ a: '2' })];
      expect([many.status, many.body.message]).toEqual([403, `${prefix}too many: 2`]);
      expect([fixed.status, fixed.body.message]).toEqual([422, `${prefix}a is fixed`]);
    });

    it('read their parameters, and only warn if the binding says so', async () => {
      await harness.call('POST', configMaps, { body: configMap('limits', { forbidden: 'bad' }) });
      await policy({
        paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
        validations: [{ expression: 'object.metadata.name != params.data.forbidden' }],
      });
      const paramRef = { name: 'limits', namespace: 'default', parameterNotFoundAction: 'Deny' };
      await bind({ paramRef, validationActions: ['Warn'] });
      const warned = await create('bad');
      expect([warned.status, warned.headers['warning']]).toEqual([
        201,
        `299 - "Validation failed for ValidatingAdmissionPolicy 'test-0' with binding 'test-1': failed expression: object.metadata.name != params.data.forbidden"`,
      ]);
    });

    it('deny if an expression fails, unless failures are ignored', async () => {
      await policy({ validations: [{ expression: 'object.spec.size > 1' }] });
      await bind();
      expect((await create('failing')).body.message).toContain(
        `expression 'object.spec.size > 1' resulted in error: no such key: spec`,
      );
      const ignore = { body: { spec: { failurePolicy: 'Ignore' } }, contentType: merge };
      await harness.call('PATCH', registered[0] ?? '', ignore);
      expect((await create('failing')).status).toBe(201);
    });

    it('ask what users and ServiceAccounts may do', async () => {
      const own = 'authorizer.requestResource.check("delete").allowed()';
      const other =
        'authorizer.serviceAccount("default", "guest").group("apps").resource("deployments").check("create")';
      await policy({ validations: [{ expression: own }, { expression: `${other}.allowed()` }] });
      await bind();
      expect((await create('asked')).body.message).toContain(`failed expression: ${other}.allowed()`);
    });
  });

  it('MutatingAdmissionPolicies merge and patch objects, or deny the request', async () => {
    const labels = 'Object{metadata: Object.metadata{labels: {"size": string(size(object.data))}}}';
    const patch = '[JSONPatch{op: "add", path: "/data/extra", value: "1"}]';
    await register('mutatingadmissionpolicies', {
      spec: {
        reinvocationPolicy: 'Never',
        matchConstraints: { resourceRules: rules },
        mutations: [
          { patchType: 'ApplyConfiguration', applyConfiguration: { expression: labels } },
          { patchType: 'JSONPatch', jsonPatch: { expression: patch } },
        ],
      },
    });
    await register('mutatingadmissionpolicybindings', { spec: { policyName: 'test-0' } });
    const { body } = await create('mutated');
    expect([body.metadata.labels, body.data]).toEqual([{ size: '1' }, { a: '1', extra: '1' }]);
    const denied = await harness.call('POST', configMaps, { body: { metadata: { name: 'empty' } } });
    expect([denied.status, denied.body.message]).toEqual([
      403,
      "policy 'test-0' with binding 'test-1' denied request: no such key: data",
    ]);
  });

  it('webhooks and policies see and change the body of a scale request', async () => {
    const deployments = '/apis/apps/v1/namespaces/default/deployments';
    const labels = { app: 'scaled' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'i' }] } };
    await harness.call('POST', deployments, {
      body: {
        metadata: { name: 'scaled', labels },
        spec: { replicas: 1, selector: { matchLabels: labels }, template },
      },
    });
    const scales = [{ apiGroups: ['apps'], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['*/scale'] }];
    const expression = 'Object{spec: Object.spec{replicas: object.spec.replicas + 1}}';
    await register('mutatingadmissionpolicies', {
      spec: {
        reinvocationPolicy: 'Never',
        matchConstraints: { resourceRules: scales },
        mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
      },
    });
    await register('mutatingadmissionpolicybindings', { spec: { policyName: 'test-0' } });
    const patch = Buffer.from('[{"op":"replace","path":"/spec/replicas","value":7}]').toString('base64');
    server.responses['/scale'] = () => ({ allowed: true, patchType: 'JSONPatch', patch });
    await register('mutatingwebhookconfigurations', { webhooks: [webhook('scale', { rules: scales })] });
    const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'scaled' }, spec: { replicas: 3 } };
    const response = await harness.call('PUT', `${deployments}/scaled/scale`, { body });
    expect([response.status, response.body.spec]).toEqual([200, { replicas: 7 }]);
    const kind = { group: 'autoscaling', version: 'v1', kind: 'Scale' };
    const shown = { kind: 'Scale', apiVersion: 'autoscaling/v1', status: { replicas: 0, selector: 'app=scaled' } };
    expect(server.received).toEqual([
      expect.objectContaining({
        ...{ kind, requestKind: kind, subResource: 'scale' },
        object: expect.objectContaining({ ...shown, spec: { replicas: 4 } }),
        oldObject: expect.objectContaining({ ...shown, spec: { replicas: 1 } }),
      }),
    ]);
    const { spec } = (await harness.call('GET', `${deployments}/scaled`)).body;
    expect(spec).toMatchObject({ replicas: 7, selector: { matchLabels: labels } });
  });
});

it('a webhook that cannot be reached does not keep the gateway from starting', async () => {
  const hook = {
    name: 'all.example.com',
    rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'], scope: '*' }],
    clientConfig: { service: { namespace: 'default', name: 'none', port: 443 } },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy: 'Fail',
  };
  const kind = { kind: 'ValidatingWebhookConfiguration', apiVersion: 'admissionregistration.k8s.io/v1' };
  const stored = JSON.stringify({ ...kind, metadata: { name: 'all' }, webhooks: [hook] });
  const harness = await startHarness(async (store) => {
    const key = '/registry/admissionregistration.k8s.io/validatingwebhookconfigurations/all';
    await store.put({ key, value: Buffer.from(stored) });
  });
  const response = await harness.call('POST', configMaps, { body: configMap('refused') });
  expect([response.status, response.body.message]).toEqual([500, expect.stringContaining('"all.example.com"')]);
  await harness.stop();
});
