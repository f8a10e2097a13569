import { once } from 'node:events';
import { type IncomingMessage } from 'node:http';
import { createServer, request, type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import { type TLSSocket } from 'node:tls';
import { createCa, issueCertificate } from '#pki';
import { type BackendIdentity, type BackendTls, type Certificate, type Endpoint } from '../table/routing-table';
import { selfSigned } from '../testing/certificates';
import { loopback, ProxyLab, route } from '../testing/proxy-lab';

type Pair = Awaited<ReturnType<typeof selfSigned>>;
const uri = 'spiffe://example.com/web,x';

describe('certificates of backends', () => {
  let lab: ProxyLab;
  let server: Server;
  let own: Pair;
  let client: Pair;

  beforeAll(async () => {
    own = await selfSigned([
      { type: 'dns', value: 'web.example.com' },
      { type: 'url', value: uri },
    ]);
    client = await createCa('gateway', Date.now());
    const options = { cert: own.certificatePem, key: own.keyPem, ca: client.certificatePem };
    server = createServer({ ...options, requestCert: true, rejectUnauthorized: false }, ({ socket }, response) => {
      const { servername, authorized } = socket as TLSSocket & { servername: string };
      response.end(`${servername} ${authorized}`);
    }).listen(0, loopback);
    await once(server, 'listening');
  });
  afterAll(() => new Promise((resolve) => server.close(resolve)));
  beforeEach(() => {
    lab = new ProxyLab();
  });
  afterEach(() => lab.stop());

  async function responseWith(tls: Partial<BackendTls>): Promise<string> {
    const { port } = server.address() as AddressInfo;
    const settings = { id: JSON.stringify(tls), serverName: 'web.example.com', caBundlePem: own.certificatePem };
    const identities: readonly BackendIdentity[] = [{ type: 'host', value: 'web.example.com' }];
    const endpoint: Endpoint = { address: loopback, port, tls: { ...settings, identities, ...tls } };
    await lab.serve([endpoint], { protocol: 'https' });
    const { status, body } = await lab.get('/');
    return status === 200 ? body : String(status);
  }

  it('must be from the CA and for one of the names', async () => {
    expect(await responseWith({})).toBe('web.example.com false');
    expect(await responseWith({ identities: [{ type: 'uri', value: uri }] })).toBe('web.example.com false');
    expect(await responseWith({ identities: [{ type: 'uri', value: 'spiffe://example.com/web' }] })).toBe('502');
    expect(await responseWith({ identities: [{ type: 'host', value: 'x' }] })).toBe('502');
    expect(await responseWith({ caBundlePem: client.certificatePem })).toBe('502');
  });

  it('are checked while the ingress presents its own', async () => {
    expect(await responseWith({ clientCertificate: client })).toBe('web.example.com true');
  });
});

describe('certificates of clients', () => {
  let lab: ProxyLab;
  let known: Pair;
  let unknown: Pair;
  let certificate: Certificate;

  beforeAll(async () => {
    known = await createCa('known', Date.now());
    unknown = await createCa('unknown', Date.now());
    certificate = { hosts: ['*'], ...(await createCa('ingress', Date.now())) };
  });
  beforeEach(() => {
    lab = new ProxyLab();
  });
  afterEach(() => lab.stop());

  async function serve(more: { readonly caBundlePem?: string } = {}): Promise<void> {
    const { port, address } = await lab.backend((_, response) => void response.end('ok'));
    await lab.plane.apply({
      listeners: [
        {
          port: 443,
          certificates: [certificate],
          hosts: ['own.com', 'open.com'].map((name) => ({ name, routes: [route('/')] })),
          serverNames: ['own.com', 'open.com'],
          clientAuthentication: [
            { hosts: ['own.com'], caBundlePem: known.certificatePem },
            { hosts: ['open.com'], ...more },
          ],
        },
      ],
      backends: { main: { protocol: 'http', endpoints: [{ address, port }] } },
    });
  }
  /** The status of the response, or 0 if the connection is refused. */
  async function statusFor(host: string, pair?: Pair, servername = host): Promise<number> {
    const own = pair === undefined ? {} : { cert: pair.certificatePem, key: pair.keyPem };
    const to = { host: loopback, port: lab.plane.portOf(443), servername, headers: { host } };
    const sent = request({ ...to, ...own, rejectUnauthorized: false, agent: false }).end();
    try {
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      response.resume();
      return response.statusCode ?? 0;
    } catch {
      return 0;
    }
  }

  it('are demanded for a host, also on connections for another one or for none', async () => {
    await serve();
    expect([
      await statusFor('own.com', known),
      await statusFor('own.com', unknown),
      await statusFor('own.com'),
    ]).toEqual([200, 0, 0]);
    expect(await statusFor('open.com')).toBe(200);
    expect([await statusFor('own.com', undefined, 'open.com'), await statusFor('own.com', undefined, '')]).toEqual([
      421, 421,
    ]);
  });

  it('are not checked where they are optional', async () => {
    await serve({ caBundlePem: '' });
    // It names the same issuer as a valid one, but has the signature of another.
    const other = await createCa('known', Date.now());
    const forged = await issueCertificate(other, { commonName: 'x', usages: ['client'] }, Date.now());
    expect([await statusFor('open.com', forged), await statusFor('open.com')]).toEqual([200, 200]);
    expect(await statusFor('own.com', forged)).toBe(0);
  });
});
