import { issueLegacyToken, createSigningKey } from '#pki';
import { type Harness, startHarness } from '../../testing/harness';

const keyPem = createSigningKey();
const secrets = '/api/v1/namespaces/default/secrets';
const accounts = '/api/v1/namespaces/default/serviceaccounts';

describe('tokens in Secrets', () => {
  let harness: Harness;
  let token: string;

  beforeAll(async () => {
    const issuer = 'https://kubernetes.default.svc.cluster.local';
    harness = await startHarness(undefined, { serviceAccounts: { issuer, keyPem, audiences: [issuer] } });
  });
  afterAll(() => harness.stop());

  beforeEach(async () => {
    const account = await harness.call('POST', accounts, { body: { metadata: { name: 'robot' } } });
    const serviceAccount = { name: 'robot', uid: account.body.metadata.uid as string };
    token = await issueLegacyToken(keyPem, { namespace: 'default', serviceAccount, secretName: 'robot-token' });
    const metadata = { name: 'robot-token', annotations: { 'kubernetes.io/service-account.name': 'robot' } };
    const secret = { metadata, type: 'kubernetes.io/service-account-token', stringData: { token } };
    expect((await harness.call('POST', secrets, { body: secret })).status).toBe(201);
  });
  afterEach(async () => {
    await harness.call('DELETE', `${secrets}/robot-token`);
    await harness.call('DELETE', `${accounts}/robot`);
  });

  const whoAmI = async (): Promise<unknown> => {
    const headers = { authorization: `Bearer ${token}` };
    const response = await harness.call('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      body: {},
      headers,
    });
    return response.status === 201 ? response.body.status.userInfo : response.status;
  };

  it('authenticate their ServiceAccount', async () => {
    expect(await whoAmI()).toMatchObject({
      username: 'system:serviceaccount:default:robot',
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
    });
  });

  it('are accepted by TokenReview', async () => {
    const review = await harness.call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
      body: { spec: { token } },
    });
    expect(review.body.status).toMatchObject({ authenticated: true });
  });

  it.each(['DELETE secrets/robot-token', 'DELETE serviceaccounts/robot', 'PATCH secrets/robot-token'])(
    'are refused after %s',
    async (change) => {
      const [method = '', path = ''] = change.split(' ');
      const patch = { contentType: 'application/merge-patch+json', body: { data: { token: 'eA==' } } };
      await harness.call(method, `/api/v1/namespaces/default/${path}`, method === 'PATCH' ? patch : {});
      expect(await whoAmI()).toBe(401);
    },
  );
});
