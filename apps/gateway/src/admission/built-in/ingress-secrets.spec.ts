import { acmeLabels } from '#acme';
import { type Harness, startHarness } from '../../testing/harness';

const secrets = '/api/v1/namespaces/kube-system/secrets';
const tls = { type: 'kubernetes.io/tls', data: { 'tls.crt': '', 'tls.key': '' } };
const token = { type: 'kubernetes.io/service-account-token' };
const annotations = { 'kubernetes.io/service-account.name': 'default' };
let harness: Harness;

beforeAll(async () => {
  const tokens = ['admin', 'system:ingress'].map((user) => ({
    token: user,
    user,
    uid: user,
    groups: ['system:masters'],
  }));
  harness = await startHarness(undefined, { tokens });
  await harness.call('POST', secrets, { body: { metadata: { name: 'foreign' }, ...tls } });
});
afterAll(() => harness.stop());

it.each([
  ['lets the ingress create a labelled TLS Secret', 'POST', 'own', tls, 201],
  ['refuses a token Secret', 'POST', 'token', token, 403],
  ['refuses a token Secret with the name of the keys', 'POST', 'nestor-acme', token, 403],
  ['lets the ingress store its keys', 'POST', 'nestor-acme', {}, 201],
  ["refuses to let the ingress adopt a user's Secret", 'PUT', 'foreign', tls, 403],
])('%s', async (_, method, name, fields, status) => {
  const body = { metadata: { name, labels: acmeLabels, annotations }, ...fields };
  const headers = { authorization: 'Bearer system:ingress' };
  expect(
    await harness.call(method, method === 'PUT' ? `${secrets}/${name}` : secrets, { body, headers }),
  ).toMatchObject({ status });
});
