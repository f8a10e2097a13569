import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rbac } from '#api';
import { apiSubject, base32, busCredentialsPath, eventSubject, heartbeatSubject, inboxPrefix } from '#bus';
import { logSubject } from '#bus/log-batches';
import { processMetricsSubject, processReportSubject, usageSubject } from '#bus/usage';
import { createBusKey, ensureBusOperator } from '#pki';
import { type ApiRequest } from '../../core/request/api-request';
import { jsonResult } from '../../core/request/api-result';
import { type TestResponse, type Harness, startHarness } from '../../testing/harness';
import { type BusCredentialsOptions, busCredentialsRoute } from './bus-credentials';

const day = 24 * 3600_000;

interface Claims {
  readonly iss: string;
  readonly sub: string;
  readonly name: string;
  readonly exp: number;
  readonly nats: { readonly pub: { allow: string[] }; readonly sub: { allow: string[] }; readonly resp?: object };
}

describe('credentials for the bus', () => {
  let harness: Harness;
  let account: string;
  let publicKey: string;
  const token = (user: string, ...groups: string[]) => ({ token: user, user, uid: user, groups });
  const ask = (user: string, body: unknown = { publicKey }, method = 'POST'): Promise<TestResponse> =>
    harness.call(method, busCredentialsPath, {
      ...(method === 'POST' ? { body } : {}),
      headers: { authorization: user === '' ? '' : `Bearer ${user}` },
    });
  const claimsOf = ({ body }: TestResponse): Claims => {
    const { token: jwt } = body as { token: string };
    return JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString('utf8')) as Claims;
  };

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), 'nestor-bus-'));
    const operator = await ensureBusOperator(directory);
    rmSync(directory, { recursive: true });
    ({ account } = operator);
    ({ publicKey } = await createBusKey());
    const components: Readonly<Record<string, readonly string[]>> = {
      'system:kube-scheduler': [],
      'system:reader': [],
      'system:two-controllers': ['system:serviceaccount:kube-system:deployment-controller'],
    };
    harness = await startHarness(undefined, {
      bus: { accountSeed: operator.accountSeed, actsAs: (user) => components[user] },
      groupsOf: () => ['system:serviceaccounts'],
      roles: [
        { name: 'widgets', user: 'system:two-controllers', rules: [rbac.rule('watch', 'example.com', 'widgets')] },
      ],
      tokens: [
        token('admin', 'system:masters'),
        token('system:kube-scheduler'),
        token('system:two-controllers'),
        token('system:reader'),
        token('system:node:one', 'system:nodes'),
        token('system:node:fraud'),
      ],
    });
  });
  afterAll(() => harness.stop());

  it("are issued by the account for the sender's key and expire after a day", async () => {
    const response = await ask('system:kube-scheduler');
    expect(response.status).toBe(201);
    const claims = claimsOf(response);
    expect(claims).toMatchObject({ iss: account, sub: publicKey, name: 'system:kube-scheduler' });
    expect(Math.abs(claims.exp * 1000 - Date.now() - day)).toBeLessThan(60_000);
    expect(response.body.expiresAt).toBeGreaterThanOrEqual(claims.exp * 1000);
  });

  it('allow requests as the sender, replies, and the event streams that it may watch', async () => {
    const { nats } = claimsOf(await ask('system:kube-scheduler'));
    expect(nats.pub.allow).toEqual([
      apiSubject('system:kube-scheduler'),
      processReportSubject('system:kube-scheduler'),
    ]);
    expect(nats.sub.allow).toContain(`${inboxPrefix('system:kube-scheduler')}.>`);
    expect(nats.sub.allow).toContain(eventSubject('', 'pods'));
    expect(nats.sub.allow).not.toContain(eventSubject('', 'secrets'));
    expect(nats.sub.allow.filter((subject) => !subject.startsWith('nestor.event.'))).toEqual([
      expect.stringMatching(/^_INBOX_/),
      processMetricsSubject,
    ]);
    expect(nats.resp).toBeUndefined();
  });

  it("allow the event stream of a custom resource in a component's role before its CRD exists", async () => {
    const widgets = eventSubject('example.com', 'widgets');
    expect(claimsOf(await ask('system:two-controllers')).nats.sub.allow).toContain(widgets);
    expect(claimsOf(await ask('system:kube-scheduler')).nats.sub.allow).not.toContain(widgets);
  });

  it('allow requests as the users that the sender may act as', async () => {
    const { nats } = claimsOf(await ask('system:two-controllers'));
    const acted = 'system:serviceaccount:kube-system:deployment-controller';
    expect(nats.pub.allow).toEqual([
      apiSubject('system:two-controllers'),
      apiSubject(acted, 'system:two-controllers'),
      processReportSubject('system:two-controllers'),
    ]);
    expect(nats.sub.allow).toContain(eventSubject('apps', 'deployments'));
  });

  it('allow a node to read the events of its own pods and Node', async () => {
    const { nats } = claimsOf(await ask('system:node:one'));
    const streams = nats.sub.allow.filter((subject) => subject.includes('.node.'));
    expect(streams).toEqual(['pods', 'nodes'].map((plural) => `${eventSubject('', plural)}.node.${base32('one')}`));
  });

  it('allow a node to send its own heartbeats, usage reports and logs only', async () => {
    const { nats } = claimsOf(await ask('system:node:one'));
    expect(nats.pub.allow).toEqual([
      apiSubject('system:node:one'),
      heartbeatSubject('plain', 'system:node:one'),
      heartbeatSubject('receipt', 'system:node:one'),
      usageSubject('one'),
      logSubject('one'),
    ]);
    expect(nats.sub.allow).not.toContain(usageSubject());
  });

  it('allow users that may get nodes/metrics to read the reports of all nodes and processes', async () => {
    const rule = { apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] };
    const name = 'usage-reader';
    const roles = '/apis/rbac.authorization.k8s.io/v1';
    const create = (plural: string, body: object) =>
      harness.call('POST', `${roles}/${plural}`, { body, headers: { authorization: 'Bearer admin' } });
    const subject = { kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'system:reader' };
    const roleRef = { kind: 'ClusterRole', apiGroup: 'rbac.authorization.k8s.io', name };
    expect((await create('clusterroles', { metadata: { name }, rules: [rule] })).status).toBe(201);
    expect((await create('clusterrolebindings', { metadata: { name }, roleRef, subjects: [subject] })).status).toBe(
      201,
    );
    const { nats } = claimsOf(await ask('system:reader'));
    expect(nats.sub.allow).toEqual(expect.arrayContaining([usageSubject(), processReportSubject()]));
    expect(nats.pub.allow).toContain(processMetricsSubject);
    expect(claimsOf(await ask('system:kube-scheduler')).nats.sub.allow).not.toContain(usageSubject());
  });

  it.each([
    ['with the name of a node but without its group', 'system:node:fraud'],
    ['without credentials', ''],
  ])('are denied to a user %s', async (_, user) => {
    const response = await ask(user);
    expect(response.status).toBe(403);
    expect(response.body).toMatchObject({ kind: 'Status', reason: 'Forbidden' });
  });

  it('are not signed by the account for a user that is no component, so brokers refuse them', async () => {
    const response = await ask('admin');
    expect(response.status).toBe(201);
    expect(claimsOf(response)).not.toHaveProperty('iss');
  });

  it('are denied with an invalid token', async () => expect((await ask('nobody')).status).toBe(401));

  it.each<[string, unknown]>([
    ['an empty body', ''],
    ['malformed JSON', '{'],
    ['null', 'null'],
    ['no key', {}],
    ['a key of another kind', { publicKey: 7 }],
    ['an account’s key', { publicKey: 'ABJHLOVMPA4CI6R5KLNGOB4GSLNIY7IOUPAJC4YFNDLQVIOBYQGUWVLA' }],
    ['an invalid key', { publicKey: 'U' }],
    ['a body that is too large', { publicKey: 'U'.repeat(100_000) }],
  ])('are denied for %s', async (_, body) => {
    const response = await ask('system:kube-scheduler', body);
    expect(response.status).toBe(400);
    expect(response.body).toMatchObject({ kind: 'Status', reason: 'BadRequest' });
  });

  it('require POST', async () => {
    expect((await ask('system:kube-scheduler', undefined, 'GET')).status).toBe(405);
  });
});

it.each([
  ['system:node:one', 3, 150],
  ['system:node:one', 1000, 50_000],
  ['system:node:one', 5000, 60_000],
  ['nestor:scheduler', 5000, undefined],
])('gives %s among %d nodes a pollMs of %s for the list of servers', async (name, size, pollMs) => {
  const options = { cluster: {}, actsAs: () => [], table: { require: () => ({ cache: { size } }) } };
  const request = { method: 'GET', path: busCredentialsPath, user: { name, groups: ['system:nodes'] } };
  const route = busCredentialsRoute(options as unknown as BusCredentialsOptions);
  expect(await route(request as unknown as ApiRequest)).toEqual(jsonResult(200, { pollMs }));
});
