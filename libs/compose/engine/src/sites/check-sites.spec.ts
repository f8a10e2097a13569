import { X509Certificate } from 'node:crypto';
import { acmeCertificates, type AcmeStatus } from '#acme';
import { projectLabel } from '#compose';
import { createCa, issueCertificate } from '#pki';
import { apiError } from '#testing';
import { Shop } from '../engine.fixture';
import { checkSites, type SitesRequest } from './check-sites';
import { type SiteNetwork } from './site-network';

const [host, own, other] = ['shop.test', '203.0.113.5', '198.51.100.7'];
const ingress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { namespace: 'shop', name: 'web', labels: { [projectLabel]: 'shop' } },
  spec: { tls: [{ hosts: [host], secretName: 'tls' }] },
  status: { loadBalancer: { ingress: [{ ip: own }] } },
};
const failure = (reason: 'SelfCheck' | 'Refused' | 'RateLimited'): AcmeStatus => ({
  failure: { reason, message: 'not now', count: 5, retryAt: '2100-01-01T00:00:00Z' },
});

let shop: Shop;
let certificatePem: string;
beforeAll(async () => {
  const ca = await createCa('test', Date.now());
  ({ certificatePem } = await issueCertificate(
    ca,
    { commonName: host, dnsNames: [host], usages: ['server'] },
    Date.now(),
  ));
});
beforeEach(() => void (shop = new Shop()).api.add(ingress));

function addSecret(): void {
  const data = { 'tls.crt': btoa(certificatePem) };
  shop.api.add({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name: 'tls' }, data } as never);
}

async function addRecord(status: AcmeStatus, hosts = [host]): Promise<void> {
  await shop.api.client.create(acmeCertificates, { metadata: { name: 'shop.tls' }, spec: { hosts }, status } as never);
}

async function check(network: Partial<SiteNetwork>, request: Partial<SitesRequest> = {}) {
  const session = shop.session();
  const sites = await checkSites(
    session,
    { lookUp: async () => [own], readCertificate: async () => undefined, ...network },
    { ingresses: [ingress], addedHosts: [], isAfterChange: false, limitMs: 180_000, ...request },
  );
  const [site] = sites ?? [];
  return { state: site?.state, ids: site?.problems.map(({ id }) => id), waitedMs: session.objects.clock.monotonic() };
}

it('neither waits nor connects for a site that works', async () => {
  addSecret();
  const readCertificate = jest.fn();
  expect(await check({ readCertificate })).toEqual({ state: 'ready', ids: [], waitedMs: 0 });
  expect(readCertificate).not.toHaveBeenCalled();
});

it('accepts another address only if it has a certificate for the host, as a CDN does', async () => {
  addSecret();
  const lookUp = async () => [other];
  const readCertificate = async () => new X509Certificate(certificatePem);
  expect(await check({ lookUp, readCertificate })).toMatchObject({ state: 'ready', ids: [] });
  expect(await check({ lookUp })).toMatchObject({ state: 'blocked', ids: ['dns-record-wrong'] });
});

it('does not blame the DNS record if the resolver fails', async () => {
  addSecret();
  expect(await check({ lookUp: () => Promise.reject(new Error('silent')) })).toMatchObject({
    state: 'unknown',
    ids: [],
  });
  expect(shop.lines).toEqual([`Note: cannot check the DNS record of ${host}: silent`]);
});

it.each([
  [180_000, 45_250],
  [0, 0],
])('with a limit of %i ms, waits %i ms for an order that makes no progress', async (limitMs, waitedMs) => {
  await addRecord({ thumbprint: 'a', order: { url: 'https://ca.test/1', hosts: [host] } });
  expect(await check({}, { limitMs })).toEqual({ state: 'pending', ids: [], waitedMs });
});

it.each<[string, AcmeStatus, string[], boolean]>([
  ['a failed self-check', failure('SelfCheck'), [], true],
  ['a refusal', failure('Refused'), [], true],
  ['the refusal of a host that this release has added', failure('Refused'), [host], false],
  ['a rate limit', failure('RateLimited'), [], false],
  ['a pause of the CA', { ...failure('SelfCheck'), hold: { directory: '', until: '2100-01-01T00:00:00Z' } }, [], false],
])('decides whether to end the pause after %s', async (_, status, addedHosts, isEnded) => {
  await addRecord(status);
  const { ids } = await check({}, { addedHosts });
  expect(shop.api.list(acmeCertificates)).toHaveLength(isEnded ? 0 : 1);
  expect(ids).toEqual(isEnded ? [] : ['certificate-order-failed']);
});

it('does not report the failure of a host that the release has replaced', async () => {
  await addRecord(failure('RateLimited'), ['replaced.test']);
  const { ids } = await check({ lookUp: async () => [] }, { isAfterChange: true, addedHosts: [host] });
  expect(ids).toEqual(['dns-record-missing']);
});

it.each([
  [[{ name: 'acmecertificates' }], 'pending', 20_250],
  [[], 'blocked', 0],
])('lets a user who may not read records wait only on a cluster with ACME: %j', async (resources, state, waitedMs) => {
  const { client } = shop.session().objects;
  jest.spyOn(client, 'raw').mockResolvedValue({ resources, metadata: {}, items: [] });
  jest.spyOn(client, 'get').mockImplementation(async ({ kind }) => {
    throw kind === 'Secret' ? apiError(404, 'NotFound') : apiError(403, 'Forbidden');
  });
  expect(await check({}, { isAfterChange: true })).toMatchObject({ state, waitedMs });
});

it('only warns if the API fails', async () => {
  jest.spyOn(shop.session().objects.client, 'get').mockRejectedValue(apiError(503, 'ServiceUnavailable'));
  expect((await check({})).state).toBeUndefined();
  expect(shop.lines).toEqual([expect.stringContaining('Note: cannot check the domains')]);
});

it('does not call an address wrong before the self-check has a result, since it may belong to another server', async () => {
  await addRecord({ thumbprint: 'a' });
  expect(await check({ lookUp: async () => [other] }, { limitMs: 0 })).toMatchObject({ state: 'pending', ids: [] });
});
