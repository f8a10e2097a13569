import { PassThrough } from 'node:stream';
import { request } from 'undici';
import { configMaps, type Harness, startHarness } from '../../testing/harness';

const base = '/apis/flowcontrol.apiserver.k8s.io/v1';

describe('flow control', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness(undefined, {
      tokens: [
        { token: 'admin', user: 'admin', uid: '1', groups: ['system:masters'] },
        { token: 'bob', user: 'bob', uid: '2', groups: [] },
      ],
    });
  });
  afterAll(() => harness.stop());

  const asBob = { headers: { authorization: 'Bearer bob' } };
  const uidOf = async (path: string): Promise<string> =>
    String((await harness.call('GET', `${base}/${path}`)).body.metadata.uid);

  it('names the flow schema and the priority level of each response', async () => {
    const { headers } = await harness.call('GET', configMaps, asBob);
    expect(headers).toMatchObject({
      'x-kubernetes-pf-flowschema-uid': await uidOf('flowschemas/global-default'),
      'x-kubernetes-pf-prioritylevel-uid': await uidOf('prioritylevelconfigurations/global-default'),
    });
  });

  it('reports whether the priority level of a flow schema exists', async () => {
    const condition = async (reason: string): Promise<object> => {
      for (;;) {
        const { status } = (await harness.call('GET', `${base}/flowschemas/lost`)).body;
        if (status?.conditions?.[0]?.reason === reason) return status.conditions as object;
      }
    };
    const spec = { matchingPrecedence: 9000, priorityLevelConfiguration: { name: 'late' } };
    await harness.call('POST', `${base}/flowschemas`, { body: { metadata: { name: 'lost' }, spec } });
    const subject = 'This FlowSchema references the PriorityLevelConfiguration object named "late"';
    const lastTransitionTime: unknown = expect.any(String);
    expect(await condition('NotFound')).toEqual([
      {
        type: 'Dangling',
        status: 'True',
        reason: 'NotFound',
        message: `${subject} but there is no such object`,
        lastTransitionTime,
      },
    ]);
    const level = { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } };
    await harness.call('POST', `${base}/prioritylevelconfigurations`, {
      body: { metadata: { name: 'late' }, spec: level },
    });
    expect(await condition('Found')).toMatchObject([{ status: 'False', message: `${subject} and it exists` }]);
  });

  it('rejects requests beyond the limits of a new priority level', async () => {
    const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: 'Reject' } };
    const level = { metadata: { name: 'narrow' }, spec: { type: 'Limited', limited } };
    expect((await harness.call('POST', `${base}/prioritylevelconfigurations`, { body: level })).status).toBe(201);
    const rules = [
      {
        subjects: [{ kind: 'User', user: { name: 'bob' } }],
        resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
      },
    ];
    const spec = { matchingPrecedence: 2, priorityLevelConfiguration: { name: 'narrow' }, rules };
    const schema = { metadata: { name: 'bob' }, spec };
    expect((await harness.call('POST', `${base}/flowschemas`, { body: schema })).status).toBe(201);

    // Occupies a seat until its body is complete.
    await harness.call('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      body: {
        metadata: { name: 'bob' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'bob' }],
      },
    });
    const body = new PassThrough();
    const pending = request(`${harness.gateway.url}${configMaps}`, {
      dispatcher: harness.dispatcher,
      method: 'POST',
      headers: { ...asBob.headers, 'content-type': 'application/json' },
      body,
    });
    body.write('{"metadata":');
    const executing = 'apiserver_flowcontrol_current_executing_requests{priority_level="narrow"} 1';
    for (let attempt = 0; attempt < 1000; attempt++) {
      if ((await harness.call('GET', '/metrics')).text.includes(executing)) break;
    }
    const refused = await harness.call('GET', configMaps, asBob);
    expect(refused).toMatchObject({ status: 429, text: 'Too many requests, please try again later.\n' });
    expect(refused.headers).toMatchObject({
      'retry-after': '1',
      'x-kubernetes-pf-prioritylevel-uid': await uidOf('prioritylevelconfigurations/narrow'),
    });
    expect((await harness.call('GET', configMaps)).status).toBe(200);
    body.end('{"name":"a"}}');
    const response = await pending;
    await response.body.dump();
    expect(response.statusCode).toBe(201);
    expect((await harness.call('GET', configMaps, asBob)).status).toBe(200);
    expect((await harness.call('GET', '/metrics')).text).toContain(
      'apiserver_flowcontrol_rejected_requests_total{priority_level="narrow",flow_schema="bob",reason="concurrency-limit"} 1',
    );
  });
});
