import { startHarness } from '../../testing/harness';

it.each([
  ['127.0.0.1', 'https://127.0.0.1:6443/openid/v1/jwks'],
  ['192.0.2.7', 'https://kubernetes.default.svc/openid/v1/jwks'],
])('a gateway at %s publishes its keys at an address that its certificate is valid for', async (address, uri) => {
  const harness = await startHarness(undefined, { advertise: { address, port: 6443 } });
  try {
    expect((await harness.call('GET', '/.well-known/openid-configuration')).body).toMatchObject({ jwks_uri: uri });
  } finally {
    await harness.stop();
  }
});
