// Finds out whether the domains of a project serve HTTPS: their DNS records and their certificates.
import { type Ingress, resources } from '#api';
import type { ObjectRef, Problem, ProblemId } from '#diagnosis';
import { ApiError, type DeepReadonly, delay, errorMessage } from '#machinery';
import { type ApiSession } from '../state/session';
import { SiteCertificate } from './site-certificate';
import { type SiteNetwork } from './site-network';

/** How long the ingress may take to serve a new certificate. */
const PICK_UP_MS = 5000;
const PICK_UP_POLL_MS = 100;
const MAX_PROBED_ADDRESSES = 16;
const awaitedCertificate: readonly ProblemId[] = ['tls-secret-missing', 'certificate-wrong-host'];

type LiveIngress = DeepReadonly<Ingress>;

export interface Site {
  readonly host: string;
  /** `pending`: its certificate is being ordered. `unknown`: this machine cannot look up its name. */
  readonly state: 'ready' | 'pending' | 'blocked' | 'unknown';
  /** A ready site may have warnings. */
  readonly problems: readonly Problem[];
}

export interface SitesRequest {
  /** The Ingresses of the project's files. */
  readonly ingresses: readonly LiveIngress[];
  /** The hosts that this release has added. */
  readonly addedHosts: readonly string[];
  readonly isAfterChange: boolean;
  /** The longest wait for certificates. */
  readonly limitMs: number;
}

/** Waits for certificates while their orders make progress. An error of the API is only a warning, because the release has succeeded. */
export async function checkSites(
  session: ApiSession,
  network: SiteNetwork,
  request: SitesRequest,
): Promise<Site[] | undefined> {
  if (request.ingresses.length === 0) return [];
  try {
    return await new SiteCheck(session, network, request).run();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    session.reporter.note(undefined, `cannot check the domains: ${error.message}`);
    return undefined;
  }
}

class SiteCheck {
  /** The addresses of each host. Undefined if the lookup has failed. */
  private readonly found = new Map<string, readonly string[] | undefined>();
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
      ...secrets.map((secret) => secret.readSecret()),
      ...secrets.flatMap(({ hosts }) => hosts.map(async (host) => this.found.set(host, await this.lookUp(host)))),
    ]);
    await Promise.all(secrets.map((secret) => this.waitForCertificate(secret)));
    return Promise.all(secrets.flatMap((secret) => secret.hosts.map((host) => this.judge(host, secret))));
  }

  private async lookUp(host: string): Promise<string[] | undefined> {
    try {
      return await this.network.lookUp(host);
    } catch (error) {
      this.session.reporter.note(undefined, `cannot check the DNS record of ${host}: ${errorMessage(error)}`);
      return undefined;
    }
  }

  private async readIngressAddresses(): Promise<void> {
    const live = await this.session.objects.list(resources.ingresses);
    const served = live.find(({ status }) => status?.loadBalancer?.ingress?.length);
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
      limitMs,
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
    const found = this.found.get(host);
    const hasCertificate = !secret.missingHosts.includes(host);
    const ofDns = found === undefined ? [] : await this.checkRecords(host, found, secret);
    const hasWrongRecord = ofDns.some(({ severity }) => severity === 'critical');
    if (hasCertificate) {
      const isUnknown = found === undefined || (found.length === 0 && ofDns.length === 0);
      return { host, state: hasWrongRecord ? 'blocked' : isUnknown ? 'unknown' : 'ready', problems: ofDns };
    }
    if (secret.isUnderWay) return { host, state: hasWrongRecord ? 'blocked' : 'pending', problems: ofDns };
    // The controller's self-check would only name a missing record again. For another address, it may know that a CDN responds there.
    const mayBeSelfCheck = secret.record === undefined || secret.record.status.failure?.reason === 'SelfCheck';
    const isExplained = mayBeSelfCheck && ofDns.some(({ id }) => id === 'dns-record-missing');
    const ofCertificate = isExplained ? [] : await this.explainMissingCertificate(host, secret);
    // Without an event about a failure, the order that this user cannot see is still in progress.
    if (secret.isRecordHidden && ofCertificate.every(({ id }) => awaitedCertificate.includes(id)))
      return { host, state: hasWrongRecord ? 'blocked' : 'pending', problems: ofDns };
    return { host, state: 'blocked', problems: [...ofDns, ...ofCertificate] };
  }

  private async checkRecords(host: string, found: readonly string[], secret: SiteCertificate): Promise<Problem[]> {
    const { wanted } = this;
    const others = found.filter((address) => !wanted.includes(address));
    const probed = others.slice(0, MAX_PROBED_ADDRESSES);
    const leadsHere = await Promise.all(probed.map((address) => this.leadsToCluster(host, address, secret)));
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

  private ingressOf(host: string): ObjectRef {
    const ingress = this.request.ingresses.find(({ spec }) => spec?.tls?.some(({ hosts }) => hosts?.includes(host)));
    const { namespace } = this.session.objects;
    return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', namespace, name: ingress?.metadata?.name ?? '' };
  }
}
