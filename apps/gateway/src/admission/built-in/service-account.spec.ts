import { type Pod, resources, type ServiceAccount } from '#api';
import { FakeClock } from '#testing';
import { type ServedResource } from '../../core/resources/served-resource';
import { type Harness, startHarness } from '../../testing/harness';
import { serviceAccountAdmission } from './service-account';

const pods = '/api/v1/namespaces/default/pods';

describe('creating a pod', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
    const account = { metadata: { name: 'default' } };
    await harness.call('POST', '/api/v1/namespaces/default/serviceaccounts', { body: account });
  });
  afterAll(() => harness.stop());

  it.each<[string, object]>([
    ['no spec', {}],
    ['a spec with nothing in it', { spec: {} }],
    ['containers that are null', { spec: { containers: null } }],
  ])('without containers is rejected as invalid by POST and apply: %s', async (_, more) => {
    const body = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, ...more };
    const headers = { 'content-type': 'application/apply-patch+yaml' };
    const responses = [
      await harness.call('POST', pods, { body }),
      await harness.call('PATCH', `${pods}/p?fieldManager=me`, { body: JSON.stringify(body), headers }),
    ];
    for (const { status, body: refusal } of responses) {
      expect(status).toBe(422);
      expect(refusal).toMatchObject({
        reason: 'Invalid',
        message: 'Pod "p" is invalid: spec.containers: Required value',
      });
    }
  });

  describe('whose name the client has generated', () => {
    const spec = { containers: [{ name: 'c', image: 'i' }] };
    const create = (more: object) =>
      harness.call('POST', `${pods}?nameGenerated=true`, {
        body: { metadata: { generateName: 'web-', name: 'web-x2x2x' }, spec: { ...spec, ...more } },
      });

    it('shows the prefix in errors before the name is assigned', async () => {
      expect((await create({ serviceAccountName: 'no' })).body.message).toBe(
        'pods "web-" is forbidden: error looking up service account default/no: serviceaccount "no" not found',
      );
    });

    it('uses that name, and no other if it is taken', async () => {
      expect((await create({})).body.metadata).toMatchObject({ name: 'web-x2x2x', generateName: 'web-' });
      expect((await create({})).body).toMatchObject({ reason: 'AlreadyExists' });
    });
  });
});

describe('a pod created immediately after its namespace', () => {
  /** Admits a pod while its account is created after `afterMs`. */
  async function admit(serviceAccountName: string, afterMs: number): Promise<string> {
    const clock = new FakeClock();
    const created: ServiceAccount = { metadata: { name: serviceAccountName } };
    const plugin = serviceAccountAdmission(
      () => (clock.monotonic() < afterMs ? undefined : created),
      clock,
      () => 0,
    );
    const definition = resources.pods;
    const object: Pod = { metadata: { name: 'p' }, spec: { serviceAccountName, containers: [{ name: 'c' }] } };
    const admission = Promise.resolve(
      plugin.mutate?.({
        operation: 'CREATE',
        resource: { definition, groupResource: { group: '', resource: 'pods' } } as ServedResource,
        subresource: '',
        namespace: 'new',
        name: 'p',
        user: { name: 'me', groups: [] },
        dryRun: false,
        object,
        old: undefined,
        warn: () => undefined,
      }),
    ).then(
      () => `admitted after ${clock.monotonic()} ms`,
      (error: Error) => `rejected after ${clock.monotonic()} ms: ${error.message}`,
    );
    await clock.advance(5000);
    return admission;
  }

  it('waits for the account default', async () => {
    expect(await admit('default', 250)).toBe('admitted after 300 ms');
  });

  it('is rejected if default does not appear', async () => {
    expect(await admit('default', Infinity)).toBe(
      'rejected after 900 ms: pods "p" is forbidden: error looking up service account new/default: serviceaccount "default" not found',
    );
  });

  it('does not wait for other accounts', async () => {
    expect(await admit('robot', 50)).toMatch(/^rejected after 0 ms/);
  });
});
