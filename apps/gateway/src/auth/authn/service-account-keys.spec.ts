import { createLocalJWKSet, type JSONWebKeySet, jwtVerify } from 'jose';
import { createSigningKey } from '#pki';
import { type GatewayConfig } from '../../config';
import { type Harness, startHarness } from '../../testing/harness';
import { ServiceAccountKeys } from './service-account-keys';

const accounts = '/api/v1/namespaces/default/serviceaccounts';
const issuers = ['https://old.test', 'https://new.test'] as const;
const before = { issuer: issuers[0], otherIssuers: issuers, audiences: issuers, keyPem: createSigningKey() };
const after = { ...before, issuer: issuers[1], usesRsa: true, jwksUri: 'https://new.test/keys' };
let unchanged: Harness;
let changed: Harness;

beforeAll(async () => {
  unchanged = await startHarness(undefined, { serviceAccounts: before });
  await unchanged.call('POST', accounts, { body: { metadata: { name: 'robot' } } });
  changed = await startHarness(undefined, { serviceAccounts: after }, unchanged.store);
});
afterAll(async () => {
  await changed.stop();
  await unchanged.stop();
});

it('accepts and publishes both algorithms on all gateways, while only one signs with RS256', async () => {
  for (const [signer, alg] of [
    [unchanged, 'ES256'],
    [changed, 'RS256'],
  ] as const) {
    const { body } = await signer.call('POST', `${accounts}/robot/token`, { body: { spec: {} } });
    const { token } = (body as { status: { token: string } }).status;
    for (const gateway of [unchanged, changed]) {
      const use = (text: string) => gateway.call('GET', '/api', { headers: { authorization: `Bearer ${text}` } });
      expect((await use(token)).status).toBe(200);
      expect((await use(`${token.slice(0, -8)}AAAAAAAA`)).status).toBe(401);
      const keys = JSON.parse((await gateway.call('GET', '/openid/v1/jwks')).text) as JSONWebKeySet;
      expect((await jwtVerify(token, createLocalJWKSet(keys))).protectedHeader.alg).toBe(alg);
    }
  }
  expect((await changed.call('GET', '/.well-known/openid-configuration')).body).toMatchObject({
    jwks_uri: after.jwksUri,
    id_token_signing_alg_values_supported: ['RS256', 'ES256'],
  });
});

it('stores one encrypted key for gateways that start together, and another for another key file', async () => {
  const { store } = unchanged;
  const signingKey = (keyPem: string) =>
    new ServiceAccountKeys({ serviceAccounts: { ...after, keyPem } } as unknown as GatewayConfig, store).signingKey();
  const other = createSigningKey();
  const [first, second, third] = await Promise.all([other, other, before.keyPem].map(signingKey));
  expect(first).toBe(second);
  expect(first).not.toBe(third);
  const { kvs } = await store.range({
    key: '/nestor/service-account-keys/',
    rangeEnd: '/nestor/service-account-keys0',
  });
  expect(kvs.map(({ value }) => Buffer.from(value).includes('BEGIN ENCRYPTED PRIVATE KEY'))).toEqual([true, true]);
});
