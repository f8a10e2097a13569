import type { AcmeCertificate, AcmeStatus } from '#acme';
import { type Gateway, type Ingress, type Route } from '../api-types';
import { findType } from '../cluster';
import { type Cluster } from '../kubernetes-react';
import { type ObjectAddress } from '../router';
import { listVisible, teamOf, unlessHidden } from './list-visible';

/** A host of one Ingress, Gateway or HTTPRoute. */
export interface Domain {
  host: string;
  kind: string;
  source: ObjectAddress;
  team?: string | undefined;
  /** Where requests go. */
  targets: string[];
  /** The name of the AcmeCertificate that its TLS Secret has if ACME is on. */
  record?: string | undefined;
}

export const recordsPath = '/apis/ingress.nestor.dev/v1alpha1/acmecertificates';
const ingresses = 'ingresses.networking.k8s.io';
const gateways = 'gateways.gateway.networking.k8s.io';
const routes = 'httproutes.gateway.networking.k8s.io';

function listIngressDomains({ metadata, spec }: Ingress): Domain[] {
  const { rules = [], tls = [] } = spec ?? {};
  const redirect = metadata.annotations?.['nginx.ingress.kubernetes.io/permanent-redirect']?.replace(
    '$request_uri',
    '',
  );
  const names = new Set([...rules.flatMap(({ host }) => host ?? []), ...tls.flatMap(({ hosts = [] }) => hosts)]);
  return [...names].map((host) => {
    const covers = (name: string) => name === host || name === host.replace(/^[^.]+/, '*');
    const secret = tls.find(({ hosts }) => hosts?.some(covers) ?? true)?.secretName;
    const paths = rules.filter((rule) => rule.host === host).flatMap(({ http }) => http?.paths ?? []);
    const targets = paths.map(
      ({ path = '/', backend }) => `${path} → ${redirect ?? (backend.service ?? backend.resource)?.name}`,
    );
    const record = secret && `${metadata.namespace}.${secret}`;
    return { host, kind: 'Ingress', source: { name: '', ...metadata, resource: ingresses }, targets, record };
  });
}

/** The Gateway has the certificate of a host, and the HTTPRoute has its targets. */
function listGatewayDomains({ metadata, spec }: Gateway): Domain[] {
  return (spec?.listeners ?? []).flatMap(({ hostname: host, protocol, port, tls }) => {
    const [secret] = tls?.certificateRefs ?? [];
    const record = secret && `${secret.namespace ?? metadata.namespace}.${secret.name}`;
    const source = { name: '', ...metadata, resource: gateways };
    return host ? { host, kind: 'Gateway', source, targets: [`${protocol} ${port}`], record } : [];
  });
}

function listRouteDomains({ metadata, spec }: Route): Domain[] {
  const { hostnames = [], rules = [] } = spec ?? {};
  const targets = rules.flatMap(({ backendRefs = [] }) => backendRefs.map(({ name }) => `→ ${name}`));
  return hostnames.map((host) => ({
    host,
    kind: 'HTTPRoute',
    source: { name: '', ...metadata, resource: routes },
    targets,
  }));
}

export async function loadDomains(cluster: Cluster, signal: AbortSignal): Promise<Domain[]> {
  const [namespaces, ...found] = await Promise.all([
    listVisible(cluster, 'namespaces', signal).catch(unlessHidden),
    listVisible<Ingress>(cluster, ingresses, signal).then((all) => all.flatMap(listIngressDomains)),
    listVisible<Gateway>(cluster, gateways, signal).then((all) => all.flatMap(listGatewayDomains), unlessHidden),
    listVisible<Route>(cluster, routes, signal).then((all) => all.flatMap(listRouteDomains), unlessHidden),
  ]);
  const teams = new Map(namespaces?.map((one) => [one.metadata.name, teamOf(one)]));
  return found.flatMap((some) => some ?? []).map((one) => ({ ...one, team: teams.get(one.source.namespace ?? '') }));
}

/** By name. The members of a team may not list the records, but may get their own. */
export async function loadRecords({ client, discovery }: Cluster, ownNames: readonly string[], signal: AbortSignal) {
  if (!findType(discovery, 'acmecertificates.ingress.nestor.dev')) return new Map<undefined | string, AcmeStatus>();
  const get = <T>(path: string) => client.request<T>('GET', recordsPath + path, { signal }).catch(unlessHidden);
  const list = await get<{ items: AcmeCertificate[] }>('');
  const records =
    list?.items ?? (await Promise.all(ownNames.map((name) => get<AcmeCertificate>(`/${encodeURIComponent(name)}`))));
  return new Map(records.flatMap((one) => (one ? [[one.metadata?.name, one.status] as const] : [])));
}
