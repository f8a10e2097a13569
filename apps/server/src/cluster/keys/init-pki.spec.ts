import { X509Certificate } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '#machinery';
import { beginRotation, isIssuedByAny, readCertificates, writeRotation } from '#pki';
import { caNames } from './deployment-pki';
import { initPki } from './init-pki';

let directory: string;
const read = (file: string): string => readFileSync(join(directory, file), 'utf8');

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'nestor-keys-'));
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

it('nestor pki init renews with the names, members and NATS configuration of the first run', async () => {
  const hosts = ['10.0.0.11', 'two.example'];
  await initPki({
    directory,
    ...{ gatewayHost: hosts, storeHost: hosts, natsRoute: hosts, storeMember: ['m1', 'm2'], node: ['a'] },
    ...{ serviceCidr: '10.50.0.0/16', clusterDomain: 'corp.test', server: 'https://two.example:443', natsPort: 4333 },
  });
  const generated = read('nats/nats.conf');
  appendFileSync(join(directory, 'nats/nats.conf'), '# mine\n');
  const certificates = () =>
    ['gateway', 'nats', 'm1', 'm2', 'node-a'].map((name) => new X509Certificate(read(`${name}/tls.crt`)));
  const before = certificates();

  jest.spyOn(systemClock, 'now').mockReturnValue(Date.now() + 330 * 86_400_000);
  await initPki({ directory });
  for (const [index, { subjectAltName, validTo }] of certificates().entries()) {
    expect(subjectAltName).toBe(before[index]?.subjectAltName);
    expect(validTo).not.toBe(before[index]?.validTo);
  }
  expect(read('admin/kubeconfig')).toContain('server: https://two.example:443');
  expect(read('nats/nats.conf')).toBe(`${generated}# mine\n`);

  await initPki({ directory, natsPort: 4444 });
  expect(read('nats/nats.conf')).toBe(generated.replace(':4333', ':4444'));
});

it('nestor pki init keeps an edited ping interval when it rewrites the NATS configuration', async () => {
  await initPki({ directory, natsRoute: ['one', 'two'] });
  writeFileSync(join(directory, 'nats/nats.conf'), read('nats/nats.conf').replace('"2s"', '"30s"'));
  await initPki({ directory, natsRoute: ['one', 'three'] });
  expect(read('nats/nats.conf')).toMatch(/ping_interval: "30s".*three:6222/s);
});

it('neighbouring phases of a rotation trust each other, and the last does not trust the first', async () => {
  const pairs = [
    ['store/tls.crt', 'gateway/ca.crt'],
    ['gateway/front-proxy-client.crt', 'gateway/front-proxy-ca.crt'],
    ['nats/route.crt', 'nats/route-ca.crt'],
  ] as const;
  const snapshot = () =>
    pairs.map(([certificate, bundle]) => ({ certificate: read(certificate), bundle: read(bundle) }));
  const trusts = (a: typeof first, b: typeof first) =>
    a.map(({ bundle }, i) => isIssuedByAny(b[i]!.certificate, bundle));
  await initPki({ directory });
  const first = snapshot();
  const cas = caNames.map(
    (name) => [name, { certificatePem: read(`authority/${name}.crt`), keyPem: read(`authority/${name}.key`) }] as const,
  );
  const rotation = await beginRotation(Object.fromEntries(cas), 1, Date.now());

  let previous = first;
  for (const phase of ['trust', 'reissue', 'drop'] as const) {
    await writeRotation(join(directory, 'authority'), { ...rotation, phase });
    await initPki({ directory });
    const current = snapshot();
    expect([...trusts(previous, current), ...trusts(current, previous)]).not.toContain(false);
    previous = current;
  }
  expect(trusts(previous, first)).not.toContain(true);
  const [leaf, intermediate] = readCertificates(read('gateway/tls.crt')).map(String);
  expect([isIssuedByAny(leaf!, intermediate!), isIssuedByAny(intermediate!, first[0]!.bundle)]).toEqual([true, true]);
});
