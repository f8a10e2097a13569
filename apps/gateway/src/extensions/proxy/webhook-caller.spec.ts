import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { KeyObject, webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { type RequestListener } from 'node:http';
import https from 'node:https';
import net, { type AddressInfo, type Socket } from 'node:net';
import { dial } from './backend';
import { WebhookCaller } from './webhook-caller';

x509.cryptoProvider.set(webcrypto);
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const isCa = new x509.BasicConstraintsExtension(true);
const namesOf = (dns: string, ip = '127.0.0.1'): x509.Extension =>
  new x509.SubjectAlternativeNameExtension([
    { type: 'dns', value: dns },
    { type: 'ip', value: ip },
  ]);
const names = namesOf('hooks.default.svc');

interface Issued {
  readonly cert: string;
  readonly keys: webcrypto.CryptoKeyPair;
}

/** Subject and issuer are empty by default. */
async function issue(
  signer: Issued | undefined,
  extensions: x509.Extension[],
  fields: { subject?: string; issuer?: string; notAfter?: Date } = {},
): Promise<Issued> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.create({
    publicKey: keys.publicKey,
    signingKey: (signer?.keys ?? keys).privateKey,
    signingAlgorithm: algorithm,
    notBefore: new Date(0),
    notAfter: new Date(Date.now() + 3_600_000),
    extensions,
    ...fields,
  });
  return { cert: certificate.toString('pem'), keys };
}

describe('WebhookCaller', () => {
  let caller: WebhookCaller;
  let server: net.Server;
  let sockets: Socket[];
  const port = (): number => (server.address() as AddressInfo).port;

  async function listen(created: net.Server): Promise<void> {
    server = created.on('connection', (socket: Socket) => sockets.push(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
  }
  const serve = ({ cert, keys }: Issued, listener: RequestListener = (_, response) => response.end('ok')) => {
    const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
    return listen(https.createServer({ cert, key }, listener));
  };
  const call = ({ cert }: Issued, by: 'url' | 'service' = 'url', timeoutSeconds = 30): Promise<string> => {
    const target =
      by === 'url' ? { url: `https://127.0.0.1:${port()}/` } : { service: { namespace: 'default', name: 'hooks' } };
    return caller.post({ ...target, caBundle: btoa(cert) }, '{}', { timeoutSeconds, maximumBytes: 100 });
  };

  beforeEach(() => {
    sockets = [];
    caller = new WebhookCaller({
      endpointsOf: () => [{ scheme: 'http', authority: 'pod', connect: (signal) => dial('127.0.0.1', port(), signal) }],
    });
  });
  afterEach(async () => {
    caller.onApplicationShutdown();
    for (const socket of sockets) socket.destroy();
    await once(server.close(), 'close');
  });

  it.each(['url', 'service'] as const)('calls a %s with empty subjects, on one connection', async (by) => {
    const ca = await issue(undefined, [isCa], { issuer: 'CN=Pepr Ephemeral CA' });
    await serve(await issue(ca, [names]));
    for (let count = 0; count < 3; count++) expect(await call(ca, by)).toBe('ok');
    expect(sockets).toHaveLength(1);
  });

  it('removes repeated and trailing slashes from the path', async () => {
    const ca = await issue(undefined, [isCa]);
    await serve(await issue(ca, [names]), ({ url }, response) => response.end(url));
    const config = { url: `https://127.0.0.1:${port()}//validate/`, caBundle: btoa(ca.cert) };
    expect(await caller.post(config, '{}', { timeoutSeconds: 30, maximumBytes: 100 })).toBe('/validate?timeout=30s');
  });

  it('trusts a bundle that has an intermediate CA, or the certificate itself', async () => {
    const root = await issue(undefined, [isCa], { subject: 'CN=root', issuer: 'CN=root' });
    const intermediate = await issue(root, [isCa], { subject: 'CN=intermediate', issuer: 'CN=root' });
    const leaf = await issue(intermediate, [names], { subject: 'CN=leaf', issuer: 'CN=intermediate' });
    await serve(leaf);
    expect([await call(intermediate), await call(leaf)]).toEqual(['ok', 'ok']);
  });

  const expired = { notAfter: new Date(1000) };
  const forClients = new x509.ExtendedKeyUsageExtension(['1.3.6.1.5.5.7.3.2']);
  const constraints = new x509.Extension('2.5.29.30', true, Buffer.from('3007a0053003820161', 'hex'));
  it.each([
    ['another name', [isCa], {}, [namesOf('other', '10.0.0.1')], {}, 'is valid for other, 10.0.0.1, not 127.0.0.1'],
    ['an expired certificate', [isCa], {}, [names], expired, 'has expired'],
    ['an expired CA', [isCa], expired, [names], {}, 'has expired'],
    ['a client certificate', [isCa], {}, [names, forClients], {}, 'incompatible key usage'],
    ['a signer that is no CA', [new x509.BasicConstraintsExtension(false)], {}, [names], {}, 'unknown authority'],
    ['a CA with name constraints', [isCa, constraints], {}, [names], {}, 'unknown authority'],
  ])('refuses empty subjects with %s', async (_case, caExtensions, caFields, extensions, fields, message) => {
    const ca = await issue(undefined, caExtensions, caFields);
    await serve(await issue(ca, extensions, fields));
    await expect(call(ca)).rejects.toThrow(message);
  });

  it('does not reuse a connection for a bundle that distrusts the server', async () => {
    const ca = await issue(undefined, [isCa]);
    await serve(await issue(ca, [names]));
    await call(ca);
    await expect(call(await issue(undefined, [isCa]))).rejects.toThrow('certificate signed by unknown authority');
  });

  it('calls again if the server closes a reused connection', async () => {
    const ca = await issue(undefined, [isCa]);
    let calls = 0;
    await serve(await issue(ca, [names]), (request, response) =>
      ++calls === 2 ? request.socket.destroy() : response.end('ok'),
    );
    expect([await call(ca), await call(ca)]).toEqual(['ok', 'ok']);
  });

  it('applies the timeout to the handshake', async () => {
    await listen(net.createServer());
    await expect(call(await issue(undefined, [isCa]), 'url', 0.05)).rejects.toThrow('context deadline exceeded');
  });
});
