import { X509Certificate } from 'node:crypto';
import { acmeCertificates, type AcmeStatus } from '#acme';
import { resources } from '#api';
import { type Manifest, projectLabel, serviceLabel } from '#compose';
import { type SiteRecords, siteRecordsPath, type SiteVisit, siteVisitPath } from '#inspection/sites';
import { UserError } from '#machinery';
import { createCa, issueCertificate } from '#pki';
import { apiError } from '#testing';
import { Shop } from '../engine.fixture';
import { checkSites, type SitesRequest } from './check-sites';
import { judgeSites } from './judge-sites';
import { type SiteNetwork } from './site-network';

const [host, own, other] = ['shop.test', '203.0.113.5', '198.51.100.7'];
const labels = { [projectLabel]: 'shop', [serviceLabel]: 'web' };
const ingress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { namespace: 'shop', name: 'web', labels },
  spec: { tls: [{ hosts: [host], secretName: 'tls' }] },
  status: { loadBalancer: { ingress: [{ ip: own }] } },
};
const failure = (reason: 'SelfCheck' | 'Refused' | 'RateLimited'): AcmeStatus => ({
  failure: { reason, message: 'not now', count: 5, retryAt: '2100-01-01T00:00:00Z' },
});

const response = (status: number, hasCertificate = true): SiteVisit => ({
  outcome: 'response',
  hasCertificate,
  status,
});
const unreachable: SiteVisit = { outcome: 'unreachable', reason: 'refused' };

/** What the gateway finds. It lacks the paths of absent fields. */
let cluster: { records?: SiteRecords; visit?: () => SiteVisit; acmeResources?: { name: string }[] };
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
beforeEach(() => {
  shop = new Shop();
  shop.api.add(ingress);
  cluster = {};
  jest.spyOn(shop.session().objects.client, 'raw').mockImplementation(async ({ path }) => {
    const ofSites = { [siteRecordsPath]: () => cluster.records, [siteVisitPath]: () => cluster.visit?.() };
    const read = Object.entries(ofSites).find(([prefix]) => path.startsWith(prefix))?.[1];
    const body = read ? read() : { resources: cluster.acmeResources ?? [], metadata: {}, items: [] };
    if (body === undefined) throw apiError(404, 'NotFound');
    return { ...body };
  });
});

function addSecret(): void {
  const data = { 'tls.crt': btoa(certificatePem) };
  shop.api.add({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name: 'tls' }, data } as never);
}

async function addRecord(status: AcmeStatus, hosts = [host]): Promise<void> {
  await shop.api.client.create(acmeCertificates, { metadata: { name: 'shop.tls' }, spec: { hosts }, status } as never);
}

async function checkAll(network: Partial<SiteNetwork>, request: Partial<SitesRequest> = {}) {
  const session = shop.session();
  const sites = await checkSites(
    session,
    { lookUp: async () => [own], readCertificate: async () => undefined, visit: async () => response(200), ...network },
    { ingresses: [ingress], addedHosts: [], isAfterChange: false, limitMs: 180_000, ...request },
  );
  return { sites, waitedMs: session.objects.clock.monotonic() };
}

async function check(network: Partial<SiteNetwork>, request: Partial<SitesRequest> = {}) {
  const { sites, waitedMs } = await checkAll(network, request);
  return { state: sites[0]?.state, ids: sites[0]?.problems.map(({ id }) => id), waitedMs };
}

async function findExitCode(network: Partial<SiteNetwork> = {}, request: Partial<SitesRequest> = {}): Promise<number> {
  return judgeSites((await checkAll(network, request)).sites)?.exitCode ?? 0;
}

it('does not wait for a site that works', async () => {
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
  expect(shop.lines).toEqual([]);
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
])(
  'lets a user who may not read records wait only on a cluster with ACME: %j',
  async (acmeResources, state, waitedMs) => {
    const { client } = shop.session().objects;
    cluster = { acmeResources };
    jest.spyOn(client, 'get').mockImplementation(async ({ kind }) => {
      throw kind === 'Secret' ? apiError(404, 'NotFound') : apiError(403, 'Forbidden');
    });
    expect(await check({}, { isAfterChange: true })).toMatchObject({ state, waitedMs });
  },
);

it('fails if the API fails', async () => {
  jest.spyOn(shop.session().objects.client, 'get').mockRejectedValue(apiError(503, 'ServiceUnavailable'));
  await expect(check({})).rejects.toThrow(UserError);
});

it('does not call an address wrong before the self-check has a result, since it may belong to another server', async () => {
  await addRecord({ thumbprint: 'a' });
  expect(await check({ lookUp: async () => [other] }, { limitMs: 0 })).toMatchObject({ state: 'pending', ids: [] });
});

describe('the exit code', () => {
  const blind: Partial<SiteNetwork> = { lookUp: async () => [], visit: async () => unreachable };
  const records = { addresses: [own], certified: [own] };

  /** The image `missing` never gets ready. */
  async function deploy(image: string, replicas = 1): Promise<void> {
    const spec = { replicas, template: { spec: { containers: [{ name: 'web', image }] } } };
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace: 'shop', name: 'web', labels },
      spec,
    };
    await shop.session().objects.apply(deployment);
  }

  it.each<[SiteVisit, number]>([
    ...[200, 308, 401, 404, 500].map((status): [SiteVisit, number] => [response(status), 0]),
    ...[502, 503, 504].map((status): [SiteVisit, number] => [response(status), 1]),
    [{ outcome: 'silent', hasCertificate: true, reason: 'timed out' }, 1],
  ])('after %j is %i, whether this machine or the cluster has asked', async (visit, code) => {
    addSecret();
    expect(await findExitCode({ visit: async () => visit })).toBe(code);
    cluster = { records, visit: () => visit };
    expect(await findExitCode(blind)).toBe(code);
  });

  it.each([response(404, false), unreachable])('is 1 if the ingress does not serve the host: %j', async (visit) => {
    addSecret();
    cluster = { records, visit: () => visit };
    expect(await findExitCode(blind, { addedHosts: [host] })).toBe(1);
  });

  it('is 1 if only a former host responds, or only the cluster behind a CDN', async () => {
    addSecret();
    const elsewhere = { lookUp: async () => [other], readCertificate: async () => new X509Certificate(certificatePem) };
    cluster = { visit: () => response(502) };
    expect(await findExitCode(elsewhere)).toBe(1);
    cluster = { visit: () => response(200) };
    expect(await findExitCode({ ...elsewhere, visit: async () => response(502) })).toBe(1);
  });

  it.each<[string, Partial<SiteNetwork>, SiteRecords]>([
    ['whose resolver denies the name', blind, records],
    ['whose resolver fails', { ...blind, lookUp: () => Promise.reject(new Error('silent')) }, records],
    ["that has only its own resolver's word", blind, { certified: [] }],
    ['that finds another address', { ...blind, lookUp: async () => [other] }, records],
    [
      'that cannot reach the CDN',
      { ...blind, lookUp: async () => [other] },
      { addresses: [other], certified: [other] },
    ],
    ["that gets its firewall's page", { visit: async () => response(503, false) }, records],
  ])('is 0 on a machine %s', async (_, network, inCluster) => {
    addSecret();
    cluster = { records: inCluster, visit: () => response(200) };
    expect(await findExitCode(network)).toBe(0);
  });

  it.each([[[]], [[other]]])(
    'is 3 for a new domain whose records are %j, and 1 for one that has worked',
    async (addresses) => {
      addSecret();
      cluster = { records: { addresses, certified: [] }, visit: () => response(200) };
      expect(await findExitCode(blind, { addedHosts: [host] })).toBe(3);
      expect(await findExitCode(blind)).toBe(1);
    },
  );

  it('is 3 until the domain has had a certificate, and 1 when that is lost, also after an update', async () => {
    const { objects } = shop.session();
    const manifest: Manifest = ingress;
    shop.api.remove(resources.ingresses, 'shop/web');
    await objects.apply(manifest);
    expect(await findExitCode({}, { addedHosts: [host] })).toBe(3);
    expect(await findExitCode()).toBe(3);
    addSecret();
    expect(await findExitCode()).toBe(0);
    shop.api.remove(resources.secrets, 'shop/tls');
    await objects.apply({ ...manifest, metadata: { ...manifest.metadata, annotations: { changed: 'yes' } } });
    expect(await findExitCode()).toBe(1);
  });

  it('is 1 for a new domain without a certificate whose service does not respond', async () => {
    cluster = { visit: () => response(502, false) };
    expect(await findExitCode({}, { addedHosts: [host] })).toBe(1);
  });

  it('waits for a service that is starting, but not long for one that is ready', async () => {
    addSecret();
    const { clock } = shop.session().objects;
    const network = { visit: async () => response(clock.monotonic() < 60_000 ? 503 : 200) };
    await deploy('web');
    expect(await check(network)).toMatchObject({ state: 'unresponsive', waitedMs: 15_000 });
    await deploy('missing');
    expect(await check(network)).toMatchObject({ state: 'ready', waitedMs: 60_000 });
  });

  it('is 0 for a service that the file gives no replicas', async () => {
    addSecret();
    await deploy('web', 0);
    expect(await findExitCode({ visit: async () => response(503) })).toBe(0);
  });
});
