import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { delay, systemClock } from '#machinery';
import { configMap, configMaps, type Harness, startHarness } from '../../testing/harness';
import { startWebhookServer } from '../../testing/webhook-server';

interface Event {
  readonly stage: string;
  readonly requestURI: string;
  readonly [field: string]: unknown;
}

const policy = `apiVersion: audit.k8s.io/v1
kind: Policy
rules:
- {level: None, users: ["system:apiserver"]}
- {level: None, nonResourceURLs: ["/readyz"]}
- {level: Metadata, resources: [{resources: [secrets]}]}
- {level: Request, verbs: [patch], omitStages: [RequestReceived]}
- {level: RequestResponse, omitManagedFields: true}
`;

describe('the audit log', () => {
  let harness: Harness;
  let directory: string;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-audit-'));
    const log = { path: join(directory, 'audit.log'), maxAgeDays: 0, maxBackups: 0, maxBytes: 0 };
    harness = await startHarness(undefined, { audit: { policy, log } });
  });
  afterAll(async () => {
    await harness.stop();
    rmSync(directory, { recursive: true });
  });

  /** The events of a request, once the last one is written. */
  async function eventsOf(id: string, last = 'ResponseComplete'): Promise<readonly Event[]> {
    for (let attempt = 1; ; attempt++) {
      const lines = readFileSync(join(directory, 'audit.log'), 'utf8').split('\n').slice(0, -1);
      const events = lines.map((line) => JSON.parse(line) as Event).filter(({ auditID }) => auditID === id);
      if (events.at(-1)?.stage === last || attempt === 1000) return events;
      await delay(systemClock, 5);
    }
  }
  const call = async (method: string, path: string, options: Parameters<Harness['call']>[2] = {}) => {
    const { headers } = await harness.call(method, path, options);
    return String(headers['audit-id']);
  };
  const user = { username: 'admin', uid: '1', groups: ['system:masters', 'system:authenticated'] };
  const allowed = { 'authorization.k8s.io/decision': 'allow', 'authorization.k8s.io/reason': '' };

  it('has the stages of a request, with its object and the response', async () => {
    const id = await call('POST', configMaps, { body: configMap('a', { x: 'y' }) });
    const [received, complete] = await eventsOf(id);
    const common = {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: 'RequestResponse',
      auditID: id,
      requestURI: configMaps,
      verb: 'create',
      user,
      sourceIPs: ['127.0.0.1'],
      userAgent: 'test/1',
      requestReceivedTimestamp: expect.stringMatching(/^\d{4}-.*\.\d{6}Z$/),
      stageTimestamp: expect.stringMatching(/Z$/),
    };
    const objectRef = { resource: 'configmaps', namespace: 'default', apiVersion: 'v1' };
    expect(received).toEqual({ ...common, stage: 'RequestReceived', objectRef });
    expect(complete).toEqual({
      ...common,
      stage: 'ResponseComplete',
      objectRef: { ...objectRef, name: 'a' },
      responseStatus: { metadata: {}, code: 201 },
      requestObject: { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'a' }, data: { x: 'y' } },
      responseObject: expect.objectContaining({
        data: { x: 'y' },
        metadata: expect.not.objectContaining({ managedFields: expect.anything() }),
      }),
      annotations: allowed,
    });
  });

  it('has no content of Secrets if the policy asks for metadata only', async () => {
    const secrets = '/api/v1/namespaces/default/secrets';
    const id = await call('POST', secrets, { body: { metadata: { name: 's' }, stringData: { password: 'hunter2' } } });
    const events = await eventsOf(id);
    expect(JSON.stringify(events)).not.toMatch(/hunter2|aHVudGVyMg/);
    expect(events[1]).toMatchObject({ level: 'Metadata', objectRef: { name: 's' }, responseStatus: { code: 201 } });
  });

  it('has patches and failures', async () => {
    const body = { data: { x: 'z' } };
    const id = await call('PATCH', `${configMaps}/none`, { body, contentType: 'application/merge-patch+json' });
    const events = await eventsOf(id);
    expect(events).toHaveLength(1);
    expect(events[0]).toMatchObject({
      level: 'Request',
      responseStatus: { status: 'Failure', reason: 'NotFound', details: { name: 'none' }, code: 404 },
    });
    expect(events[0]).not.toHaveProperty('responseObject');
    const patched = await call('PATCH', `${configMaps}/a`, { body, contentType: 'application/merge-patch+json' });
    expect(await eventsOf(patched)).toMatchObject([{ requestObject: body, responseStatus: { code: 200 } }]);
  });

  it("has the user's and the impersonated user's names, and who is refused", async () => {
    const id = await call('GET', configMaps, { headers: { 'impersonate-user': 'bob', 'audit-id': 'mine' } });
    expect(id).toBe('mine');
    expect((await eventsOf(id))[1]).toMatchObject({
      user,
      impersonatedUser: { username: 'bob', groups: ['system:authenticated'] },
      annotations: { 'authorization.k8s.io/decision': 'forbid' },
      responseStatus: { code: 403 },
    });
    const refused = await call('GET', configMaps, { headers: { authorization: 'Bearer wrong' } });
    expect(await eventsOf(refused, 'ResponseStarted')).toMatchObject([
      { user: {}, responseStatus: { status: 'Failure', message: 'Unauthorized', code: 401 } },
    ]);
  });

  it('has the start and the end of a watch, and not its events', async () => {
    const id = await call('GET', `${configMaps}?watch=1&timeoutSeconds=1`);
    const events = await eventsOf(id);
    expect(events.map(({ stage }) => stage)).toEqual(['RequestReceived', 'ResponseStarted', 'ResponseComplete']);
    expect(events[2]).toMatchObject({ responseStatus: { code: 200 } });
    expect(events[2]).not.toHaveProperty('responseObject');
  });

  it('has the table that a client asks for', async () => {
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
    const id = await call('GET', `${configMaps}/a`, { accept });
    expect((await eventsOf(id))[1]).toMatchObject({ responseObject: { kind: 'Table' } });
  });

  it('has violations of the Pod Security Standards', async () => {
    const labels = { 'pod-security.kubernetes.io/audit': 'restricted' };
    await harness.call('POST', '/api/v1/namespaces', { body: { metadata: { name: 'strict', labels } } });
    const spec = { containers: [{ name: 'a', image: 'a' }], serviceAccountName: 'default' };
    const account = { metadata: { name: 'default' } };
    await harness.call('POST', '/api/v1/namespaces/strict/serviceaccounts', { body: account });
    const id = await call('POST', '/api/v1/namespaces/strict/pods', { body: { metadata: { name: 'a' }, spec } });
    expect((await eventsOf(id))[1]?.['annotations']).toEqual({
      ...allowed,
      'pod-security.kubernetes.io/enforce-policy': 'privileged:latest',
      'pod-security.kubernetes.io/audit-violations': expect.stringMatching(
        /^would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false/,
      ),
    });
  });

  it('has what webhooks and policies do', async () => {
    const operations = [{ op: 'add', path: '/data/b', value: 'c' }];
    const patch = Buffer.from(JSON.stringify(operations)).toString('base64');
    const server = await startWebhookServer((_path, review) => {
      const { uid } = (review as { request: { uid: string } }).request;
      const response = { uid, allowed: true, patchType: 'JSONPatch', patch, auditAnnotations: { by: 'me' } };
      return { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response };
    });
    const api = '/apis/admissionregistration.k8s.io/v1';
    const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] };
    const webhook = {
      name: 'hook.example.com',
      rules: [rule],
      clientConfig: { url: server.url, caBundle: server.caBundle },
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
    };
    const body = { metadata: { name: 'hooks' }, webhooks: [webhook] };
    await harness.call('POST', `${api}/mutatingwebhookconfigurations`, { body });
    const validations = [{ expression: '!has(object.data.b)', message: 'no b' }];
    const auditAnnotations = [
      { key: 'names', valueExpression: "object.metadata.name + ' '" },
      { key: 'none', valueExpression: 'null' },
    ];
    const policy = { matchConstraints: { resourceRules: [rule] }, validations, auditAnnotations };
    await harness.call('POST', `${api}/validatingadmissionpolicies`, {
      body: { metadata: { name: 'p' }, spec: policy },
    });
    const binding = { policyName: 'p', validationActions: ['Audit'] };
    await harness.call('POST', `${api}/validatingadmissionpolicybindings`, {
      body: { metadata: { name: 'b' }, spec: binding },
    });
    const id = await call('POST', configMaps, { body: configMap('changed', { a: '1' }) });
    await harness.call('DELETE', `${api}/mutatingwebhookconfigurations/hooks`);
    await server.stop();
    const { annotations } = (await eventsOf(id))[1] as unknown as { annotations: Record<string, string> };
    const names = { configuration: 'hooks', webhook: 'hook.example.com' };
    const place = 'webhook.admission.k8s.io/round_0_index_0';
    expect(annotations['hook.example.com/by']).toBe('me');
    expect([annotations['p/names'], annotations['p/none']]).toEqual(['changed', undefined]);
    expect(JSON.parse(annotations[`mutation.${place}`] ?? '')).toEqual({ ...names, mutated: true });
    const change = { ...names, patch: operations, patchType: 'JSONPatch' };
    expect(JSON.parse(annotations[`patch.${place}`] ?? '')).toEqual(change);
    const failure = { message: 'no b', policy: 'p', binding: 'b', expressionIndex: 0, validationActions: ['Audit'] };
    expect(JSON.parse(annotations['validation.policy.admission.k8s.io/validation_failure'] ?? '')).toEqual([failure]);
  });

  it('is measured', async () => {
    const { text } = await harness.call('GET', '/metrics');
    expect(text).toMatch(/apiserver_audit_event_total [1-9]/);
    expect(text).toMatch(/apiserver_audit_level_total\{level="RequestResponse"\} [1-9]/);
  });
});

it.each([
  ['policy', { policy: 'kind: Policy' }, /it must be a Policy of audit.k8s.io\/v1/],
  ['file', { log: { path: '/dev/null/audit.log', maxAgeDays: 0, maxBackups: 0, maxBytes: 0 } }, /ENOTDIR|EEXIST/],
])('the gateway does not start with an invalid %s of the audit log', async (_what, more, message) => {
  const log = { path: '-', maxAgeDays: 0, maxBackups: 0, maxBytes: 0 };
  await expect(startHarness(undefined, { audit: { policy, log, ...more } })).rejects.toThrow(message);
});
