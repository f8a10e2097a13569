// Finds out whether the domains of a project serve HTTPS: their DNS records, their certificates and their responses.
import { type Ingress, resources } from '#api';
import type { ObjectRef, Problem, ProblemId } from '#diagnosis';
import { type SiteRecords } from '#inspection/sites';
import { ApiError, type DeepReadonly, delay, getOrCreate, UserError } from '#machinery';
import { servedHostsAnnotation, serviceOf } from '../state/project-objects';
import { type ApiSession } from '../state/session';
import { SiteCertificate } from './site-certificate';
import { readRecordsInCluster, type SiteNetwork } from './site-network';
import { waitForResponse } from './site-response';

/** The longest wait for certificates, also while their orders make progress. */
const CERTIFICATES_MS = 180_000;
/** How long the ingress may take to serve a new certificate. */
const PICK_UP_MS = 5000;
const PICK_UP_POLL_MS = 100;
const MAX_PROBED_ADDRESSES = 16;
const awaitedCertificate: readonly ProblemId[] = ['tls-secret-missing', 'certificate-wrong-host'];

type LiveIngress = DeepReadonly<Ingress>;

export interface Site {
  readonly host: string;
  /**
   * - `pending`: its certificate is being ordered.
   * - `blocked`: its DNS record or its certificate is missing or wrong.
   * - `unresponsive`: requests fail, for the reason in `failure`.
   * - `stopped`: the file gives its service no replicas.
   * - `unknown`: it responds, but neither this machine nor the cluster can look up its name.
   * - `unvisited`: this machine cannot reach it, and the cluster cannot be asked.
   */
  readonly state: 'ready' | 'pending' | 'blocked' | 'unresponsive' | 'stopped' | 'unknown' | 'unvisited';
  readonly failure?: string;
  /** Whether this release has added the host, or it has never had a certificate. */
  readonly isNew: boolean;
  /** A ready site may have problems of the severity `warning`. */
  readonly problems: readonly Problem[];
}

/** What the DNS records and the certificate say about a site. */
type Setup = Pick<Site, 'state' | 'problems'>;

export interface SitesRequest {
  /** The Ingresses of the project's files. */
  readonly ingresses: readonly LiveIngress[];
  /** The hosts that this release has added. */
  readonly addedHosts: readonly string[];
  readonly isAfterChange: boolean;
  /** The longest wait for certificates, and again for responses. */
  readonly limitMs: number;
}

/** Waits for certificates while their orders make progress, and then for responses. Rejects with `UserError` if the API fails. */
export async function checkSites(session: ApiSession, network: SiteNetwork, request: SitesRequest): Promise<Site[]> {
  if (request.ingresses.length === 0) return [];
  try {
    return await new SiteCheck(session, network, request).run();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new UserError(
      `the release is deployed, but its domains could not be checked: ${error.message}; run nestor compose up again`,
    );
  }
}

class SiteCheck {
  /** The addresses of each host, as this machine finds them. Undefined if the lookup has failed. */
  private readonly foundHere = new Map<string, readonly string[] | undefined>();
  /** The same, with the cluster's addresses for a host of which this machine finds none. */
  private readonly found = new Map<string, readonly string[] | undefined>();
  private readonly foundInCluster = new Map<string, Promise<SiteRecords | undefined>>();
  private live: readonly LiveIngress[] = [];
  /** The addresses of the ingress controller. */
  private wanted: readonly string[] = [];
  private diagnosed: Promise<readonly Problem[]> | undefined;

  constructor(
    private readonly session: ApiSession,
    private readonly network: SiteNetwork,
    private readonly request: SitesRequest,
  ) {}

  async run(): Promise<Site[]> {
    const entries = this.request.ingresses.flatMap(({ spec }) => spec?.tls ?? []);
    const secrets = [...Map.groupBy(entries, ({ secretName = '' }) => secretName)].map(([name, sharing]) => {
      const hosts = sharing.flatMap((entry) => entry.hosts ?? []);
      return new SiteCertificate(this.session, name, hosts);
    });
    await Promise.all([
      this.readIngressAddresses(),
      ...secrets.map(async (secret) => {
        await secret.readSecret();
        await Promise.all(secret.hosts.map((host) => this.findAddresses(host, secret)));
      }),
    ]);
    await Promise.all(secrets.map((secret) => this.waitForCertificate(secret)));
    const sites = await Promise.all(secrets.flatMap((secret) => secret.hosts.map((host) => this.judge(host, secret))));
    await this.recordServedHosts(sites);
    return sites;
  }

  /** Undefined if the resolver fails. */
  private async lookUp(host: string): Promise<string[] | undefined> {
    const [lookup] = await Promise.allSettled([this.network.lookUp(host)]);
    return lookup.status === 'fulfilled' ? lookup.value : undefined;
  }

  private lookUpInCluster(host: string): Promise<SiteRecords | undefined> {
    return getOrCreate(this.foundInCluster, host, () => readRecordsInCluster(this.session.objects, host));
  }

  private async findAddresses(host: string, secret: SiteCertificate): Promise<void> {
    const here = await this.lookUp(host);
    this.foundHere.set(host, here);
    const records = here?.length ? undefined : await this.lookUpInCluster(host);
    // The resolver of a CI runner may deny every name, so its word alone does not fail a site that has its certificate.
    const isDecidedByCluster = records?.addresses !== undefined || !secret.missingHosts.includes(host);
    this.found.set(host, records !== undefined && isDecidedByCluster ? records.addresses : here);
  }

  private async readIngressAddresses(): Promise<void> {
    this.live = await this.session.objects.list(resources.ingresses);
    const served = this.live.find(({ status }) => status?.loadBalancer?.ingress?.length);
    const addresses = (served?.status?.loadBalancer?.ingress ?? []).map(
      async ({ ip, hostname = '' }) => ip ?? (await this.lookUp(hostname)) ?? [],
    );
    this.wanted = (await Promise.all(addresses)).flat();
  }

  private async waitForCertificate(secret: SiteCertificate): Promise<void> {
    const { limitMs, isAfterChange, addedHosts } = this.request;
    const missing = secret.missingHosts;
    if (missing.length === 0) return;
    const hasAddress = (host: string): boolean => Boolean(this.found.get(host)?.length);
    await secret.wait({
      limitMs: Math.min(limitMs, CERTIFICATES_MS),
      isAfterChange,
      hasAddress: missing.some(hasAddress),
      retriesRefusal: missing.every((host) => hasAddress(host) && !addedHosts.includes(host)),
    });
    if (this.wanted.length === 0) await this.readIngressAddresses();
    const issued = missing.filter((host) => !secret.missingHosts.includes(host));
    if (issued[0] === undefined) return;
    await this.waitUntilServed(issued[0], secret);
    this.session.reporter.say(`Got a certificate for ${issued.join(', ')}`);
  }

  /** A script may request the site as soon as the command ends. */
  private async waitUntilServed(host: string, { certificate }: SiteCertificate): Promise<void> {
    const { clock } = this.session.objects;
    const [address] = this.wanted;
    const deadline = clock.monotonic() + PICK_UP_MS;
    while (address !== undefined && clock.monotonic() < deadline) {
      const served = await this.network.readCertificate(host, address);
      if (served === undefined || served.fingerprint256 === certificate?.fingerprint256) return;
      await delay(clock, PICK_UP_POLL_MS);
    }
  }

  private async judge(host: string, secret: SiteCertificate): Promise<Site> {
    const { addedHosts, limitMs } = this.request;
    const setup = await this.judgeSetup(host, secret);
    const isSetUp = setup.state === 'ready' || setup.state === 'unknown';
    const hasWorked = secret.certificate?.checkHost(host) !== undefined || this.live.flatMap(listServed).includes(host);
    const site = { host, ...setup, isNew: addedHosts.includes(host) || !hasWorked };
    const foundHere = this.foundHere.get(host) ?? [];
    const addresses = foundHere.length > 0 ? foundHere : this.wanted;
    const response = await waitForResponse(this.session, this.network, {
      host,
      service: serviceOf(this.findIngress(host) ?? {}),
      // A wrong record leads to another machine, which says nothing about the release.
      addresses: isSetUp ? addresses : [],
      hasCertificate: !secret.missingHosts.includes(host),
      limitMs,
    });
    if (response.outcome === 'fails' || (response.outcome === 'unreachable' && isSetUp))
      return { ...site, state: 'unresponsive', failure: response.reason };
    if (!isSetUp || response.outcome === 'responds') return site;
    return { ...site, state: response.outcome === 'stopped' ? 'stopped' : 'unvisited' };
  }

  /** A host that has worked is no new one, also after its certificate's Secret is lost. */
  private async recordServedHosts(sites: readonly Site[]): Promise<void> {
    const working = sites.filter(({ state }) => state === 'ready' || state === 'unknown').map(({ host }) => host);
    for (const ingress of this.live) {
      const recorded = listServed(ingress);
      const served = listHosts(ingress).filter((host) => working.includes(host) || recorded.includes(host));
      if (served.every((host) => recorded.includes(host))) continue;
      const annotations = { [servedHostsAnnotation]: served.join() };
      await this.session.objects.patch({ ...ingress, kind: 'Ingress' }, { metadata: { annotations } });
    }
  }

  private async judgeSetup(host: string, secret: SiteCertificate): Promise<Setup> {
    const found = this.found.get(host);
    const hasCertificate = !secret.missingHosts.includes(host);
    const ofDns = found === undefined ? [] : await this.checkRecords(host, found, secret);
    const hasWrongRecord = ofDns.some(({ severity }) => severity === 'critical');
    if (hasCertificate) {
      const isUnknown = found === undefined || (found.length === 0 && ofDns.length === 0);
      return { state: hasWrongRecord ? 'blocked' : isUnknown ? 'unknown' : 'ready', problems: ofDns };
    }
    if (secret.isUnderWay) return { state: hasWrongRecord ? 'blocked' : 'pending', problems: ofDns };
    // The controller's self-check would only name a missing record again. For another address, it may know that a CDN responds there.
    const mayBeSelfCheck = secret.record === undefined || secret.record.status.failure?.reason === 'SelfCheck';
    const isExplained = mayBeSelfCheck && ofDns.some(({ id }) => id === 'dns-record-missing');
    const ofCertificate = isExplained ? [] : await this.explainMissingCertificate(host, secret);
    // Without an event about a failure, the order that this user cannot see is still in progress.
    if (secret.isRecordHidden && ofCertificate.every(({ id }) => awaitedCertificate.includes(id)))
      return { state: hasWrongRecord ? 'blocked' : 'pending', problems: ofDns };
    return { state: 'blocked', problems: [...ofDns, ...ofCertificate] };
  }

  private async checkRecords(host: string, found: readonly string[], secret: SiteCertificate): Promise<Problem[]> {
    const problems = await this.compareRecords(host, found, (address) => this.leadsToCluster(host, address, secret));
    if (!problems.some(({ severity }) => severity === 'critical')) return problems;
    // This machine may have a resolver of its own, or no way to the other servers or to a CDN.
    const { addresses = [], certified = [] } = (await this.lookUpInCluster(host)) ?? {};
    if (addresses.length === 0) return problems;
    // While the certificate is missing, an address that has one belongs to the host's former server.
    const hasCertificate = !secret.missingHosts.includes(host);
    const inCluster = await this.compareRecords(
      host,
      addresses,
      async (one) => hasCertificate && certified.includes(one),
    );
    return inCluster.some(({ severity }) => severity === 'critical') ? problems : inCluster;
  }

  private async compareRecords(
    host: string,
    found: readonly string[],
    leadsToCluster: (address: string) => Promise<boolean>,
  ): Promise<Problem[]> {
    const { wanted } = this;
    const others = found.filter((address) => !wanted.includes(address));
    const leadsHere = await Promise.all(others.slice(0, MAX_PROBED_ADDRESSES).map(leadsToCluster));
    const accepted = others.filter((_, index) => leadsHere[index] !== false);
    if (found.length > 0 && accepted.length === others.length) return [];
    // Only a site with a problem needs the catalogue.
    const { findDnsProblems } = await import('#diagnosis');
    return findDnsProblems(this.ingressOf(host), { host, found, wanted, accepted });
  }

  /** Whether an address other than the ingress's belongs to another server, or to a proxy in front of the cluster. */
  private async leadsToCluster(host: string, address: string, secret: SiteCertificate): Promise<boolean> {
    // The status of an Ingress names only one server. Until the self-check has a result, the address may belong to another one.
    const isUndecided = secret.isUnderWay && secret.record?.status.order === undefined;
    if (isUndecided && secret.missingHosts.includes(host)) return true;
    if (secret.record !== undefined && secret.missingHosts.includes(host)) {
      const { failure, order } = secret.record.status;
      const hasPassedSelfCheck = order?.hosts.includes(host) ?? (failure && failure.reason !== 'SelfCheck');
      // The self-check tolerates a silent address beside a correct one, so it proves nothing about an AAAA record.
      if (hasPassedSelfCheck === true && !address.includes(':')) return true;
      // The host's former server also has a certificate for it.
      if (hasPassedSelfCheck === false) return false;
    }
    return (await this.network.readCertificate(host, address))?.checkHost(host) !== undefined;
  }

  private async explainMissingCertificate(host: string, { record, secretName }: SiteCertificate): Promise<Problem[]> {
    const { causesOf, createProblem, diagnose, quote } = await import('#diagnosis');
    const ingress = this.ingressOf(host);
    // The event with the same text comes a moment after the record.
    const failure = record?.status.failure?.message ?? record?.status.problem;
    if (failure !== undefined) {
      const evidence = quote('event', failure);
      return [createProblem('certificate-order-failed', ingress, { name: secretName }, { evidence })];
    }
    const { client, clock, namespace } = this.session.objects;
    const { gather } = await import('#diagnosis/gather');
    this.diagnosed ??= gather(client, { namespaces: [namespace], now: clock.now() }).then(diagnose);
    return causesOf(await this.diagnosed, ingress).filter(({ object }) => object.kind === 'Ingress');
  }

  private findIngress(host: string): LiveIngress | undefined {
    return this.request.ingresses.find((ingress) => listHosts(ingress).includes(host));
  }

  private ingressOf(host: string): ObjectRef {
    const ingress = this.findIngress(host);
    const { namespace } = this.session.objects;
    return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', namespace, name: ingress?.metadata?.name ?? '' };
  }
}

function listHosts({ spec }: LiveIngress): string[] {
  return (spec?.tls ?? []).flatMap(({ hosts = [] }) => hosts);
}

function listServed({ metadata }: LiveIngress): string[] {
  return metadata?.annotations?.[servedHostsAnnotation]?.split(',') ?? [];
}
