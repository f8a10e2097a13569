import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createCa, issueCertificate, type KeyPair } from '#pki';
import { FakeRegistry } from './images/fake-registry';
import { ForwardProxy } from './images/forward-proxy';
import { makeImage } from './images/made-image';
import { StoreLab } from './images/store-lab';

/** Only the proxy knows this name. */
const name = 'registry.company.test';
const image = `${name}/app:v1`;
const basic = (login: string): string => `Basic ${Buffer.from(login).toString('base64')}`;

let ca: KeyPair;
let lab: StoreLab;
let plain: FakeRegistry;
let secure: FakeRegistry;
let proxy: ForwardProxy;

beforeEach(async () => {
  ca = await createCa('company', Date.now());
  const request = { commonName: name, dnsNames: [name], usages: ['server'], days: 1 } as const;
  [plain, secure] = [
    await FakeRegistry.start(),
    await FakeRegistry.start(await issueCertificate(ca, request, Date.now())),
  ];
  const content = await makeImage([[{ name: 'file', content: 'x' }]]);
  for (const registry of [plain, secure]) registry.put('app', 'v1', content);
  proxy = await ForwardProxy.start({ [`${name}:443`]: secure.host, [`${name}:5000`]: plain.host });
  lab = new StoreLab();
});

afterEach(async () => {
  await lab.remove();
  await Promise.all([plain.stop(), secure.stop(), proxy.stop()]);
});

test('pulls through a proxy with a password, once certs.d has the CA', async () => {
  const env = { HTTPS_PROXY: `http://me:p%40ss@${proxy.host}` };
  const store = await lab.open({ network: { env, certDirectories: [lab.home] } });
  await expect(store.pull(image)).rejects.toThrow(/through the proxy http:[/\d.:]+ .*set REGISTRY_CA_FILE$/);
  mkdirSync(join(lab.home, name));
  writeFileSync(join(lab.home, name, 'ca.crt'), ca.certificatePem);
  await store.pull(image);
  expect(proxy.asked).toContainEqual({ method: 'CONNECT', host: `${name}:443`, authorization: basic('me:p@ss') });
  expect(secure.asked.filter(({ authorization }) => authorization !== undefined)).toEqual([]);
});

test.each(['SSL_CERT_FILE', 'SSL_CERT_DIR'])('trusts the CAs in %s', async (variable) => {
  const file = join(lab.home, 'company.pem');
  writeFileSync(file, ca.certificatePem);
  const env = { HTTPS_PROXY: proxy.host, [variable]: variable === 'SSL_CERT_FILE' ? file : lab.home };
  await expect((await lab.open({ network: { env } })).pull(image)).resolves.toMatch(/^sha256:/);
});

test('uses HTTP and any certificate for insecure registries only', async () => {
  const network = { env: { HTTPS_PROXY: proxy.host, HTTP_PROXY: proxy.host } };
  const overHttp = `${name}:5000/app:v1`;
  await expect((await lab.open({ network })).pull(overHttp)).rejects.toThrow('add it to INSECURE_REGISTRIES');
  const insecure = { isInsecure: true };
  const store = await lab.open({ network, registries: { [name]: insecure, [`${name}:5000`]: insecure } });
  await store.pull(overHttp);
  await store.pull(image);
  await store.pull(`${secure.host}/app:v1`);
  expect(proxy.asked).toContainEqual({ method: 'GET', host: `${name}:5000` });
});

test("gives a mirror its own login, and never the registry's", async () => {
  plain.twist = (request, response) =>
    request.headers.authorization === undefined && !!response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
  const credentialsFor = jest.fn(async () => [{ username: 'mirror', password: 'x' }]);
  const registries = { [secure.host]: { mirrors: [`http://${plain.host}`] } };
  const store = await lab.open({ registries, mirrorLogins: { credentialsFor } });
  await store.pull(`${secure.host}/app:v1`, { username: 'registry', password: 'x' });
  expect(credentialsFor.mock.calls).toEqual([[`${plain.host}/app`]]);
  expect(new Set(plain.asked.map(({ authorization }) => authorization))).toEqual(
    new Set([undefined, basic('mirror:x')]),
  );
  expect(secure.asked).toEqual([]);
});

test('exchanges an identity token for an access token', async () => {
  let form = new URLSearchParams();
  plain.twist = (request, response) => {
    if (request.headers.authorization === 'Bearer access') return false;
    const challenge = `Bearer realm="http://${plain.host}/token",service="company"`;
    if (request.method !== 'POST') return !!response.writeHead(401, { 'www-authenticate': challenge }).end();
    void text(request).then((body) => {
      form = new URLSearchParams(body);
      response.end('{"access_token":"access"}');
    });
    return true;
  };
  await (await lab.open()).pull(`${plain.host}/app:v1`, { username: '', password: '', identityToken: 'refresh' });
  expect(Object.fromEntries(form)).toMatchObject({
    grant_type: 'refresh_token',
    refresh_token: 'refresh',
    service: 'company',
    scope: 'repository:app:pull',
  });
});

test('reports the refusal of a proxy without its password, and does not retry', async () => {
  const store = await lab.open({ network: { env: { HTTPS_PROXY: `http://me:secret@${proxy.host}` } } });
  await expect(store.pull('other.company.test/app')).rejects.toThrow(
    `through the proxy http://${proxy.host}: the proxy refuses with status 403`,
  );
  expect(proxy.asked).toHaveLength(1);
});
