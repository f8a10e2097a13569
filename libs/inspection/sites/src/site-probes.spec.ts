import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import { createCa, issueCertificate } from '#pki';
import { visitSite } from './site-probes';

let server: Server;
let port: number;

beforeAll(async () => {
  const ca = await createCa('test', Date.now());
  const request = { commonName: 'shop.test', dnsNames: ['shop.test', 'broken.test'], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate(ca, request, Date.now());
  server = createServer({ cert: certificatePem, key: keyPem }, ({ headers }, response) => {
    if (headers.host === 'broken.test') response.destroy();
    // The body never ends.
    else response.writeHead(headers.host === 'shop.test' ? 401 : 404).write('…');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ({ port } = server.address() as AddressInfo);
});
afterAll(() => server.close());

it.each([
  ['shop.test', { outcome: 'response', hasCertificate: true, status: 401 }],
  ['other.test', { outcome: 'response', hasCertificate: false, status: 404 }],
  ['broken.test', { outcome: 'silent', hasCertificate: true, reason: 'socket hang up' }],
])('tells what a visitor of %s finds', async (host, visit) => {
  expect(await visitSite(host, '127.0.0.1', port)).toEqual(visit);
});

it('calls a closed port unreachable', async () => {
  await once(server.close(), 'close');
  expect(await visitSite('shop.test', '127.0.0.1', port)).toEqual({
    outcome: 'unreachable',
    reason: expect.stringContaining(`connecting to port ${port} of 127.0.0.1 failed`) as unknown,
  });
});
