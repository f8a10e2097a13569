import { type HostAlias, type PodDNSConfig } from '#api';
import { type DeepReadonly } from '#machinery';
import { type PodObject } from '../pod-model/pod-containers';
import { type HostResolver } from './host-resolver';

export interface ClusterDns {
  /** Address of the DNS Service. Absent: pods use the node's resolver. */
  readonly clusterDns?: string;
  readonly clusterDomain: string;
}

/** Upstream's limits of a resolver configuration. What exceeds them is left out. */
const maxNameservers = 3;
const maxSearches = 32;
const maxSearchLength = 2048;

/** A pod's /etc/resolv.conf, from its dnsPolicy and dnsConfig, with upstream's messages about what was left out. */
export function resolvConf(
  pod: PodObject,
  { clusterDns, clusterDomain }: ClusterDns,
  host: HostResolver,
): { readonly text: string; readonly warnings: readonly string[] } {
  const namespace = pod.metadata?.namespace ?? '';
  const isCluster = usesClusterDns(pod) && clusterDns !== undefined;
  const base = isCluster
    ? {
        nameservers: [clusterDns],
        searches: [`${namespace}.svc.${clusterDomain}`, `svc.${clusterDomain}`, clusterDomain, ...host.searches],
        options: ['ndots:5'],
      }
    : pod.spec?.dnsPolicy === 'None'
      ? { nameservers: [], searches: [], options: [] }
      : host;
  const merged = merge(base, pod.spec?.dnsConfig);
  const nameservers = merged.nameservers.slice(0, maxNameservers);
  const searches = merged.searches.slice(0, maxSearches);
  while (searches.join(' ').length > maxSearchLength) searches.pop();
  const { options } = merged;
  const lines = [
    ...(searches.length === 0 ? [] : [`search ${searches.join(' ')}`]),
    ...nameservers.map((server) => `nameserver ${server}`),
    ...(options.length === 0 ? [] : [`options ${options.join(' ')}`]),
  ];
  const warnings = [
    ...(nameservers.length === merged.nameservers.length
      ? []
      : [
          `Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: ${nameservers.join(' ')}`,
        ]),
    ...(searches.length === merged.searches.length
      ? []
      : [
          `Search Line limits were exceeded, some search paths have been omitted, the applied search line is: ${searches.join(' ')}`,
        ]),
  ];
  return { text: `${lines.join('\n')}\n`, warnings };
}

function usesClusterDns({ spec }: PodObject): boolean {
  const policy = spec?.dnsPolicy ?? 'ClusterFirst';
  return policy === 'ClusterFirstWithHostNet' || (policy === 'ClusterFirst' && spec?.hostNetwork !== true);
}

function merge(base: HostResolver, config: DeepReadonly<PodDNSConfig> | undefined): HostResolver {
  const unique = (values: readonly string[]): string[] => [...new Set(values)];
  const options = new Map(base.options.map((option) => [option.split(':')[0]!, option]));
  for (const { name = '', value } of config?.options ?? []) {
    options.set(name, value === undefined || value === '' ? name : `${name}:${value}`);
  }
  return {
    nameservers: unique([...base.nameservers, ...(config?.nameservers ?? [])]),
    searches: unique([...base.searches, ...(config?.searches ?? [])]),
    options: [...options.values()],
  };
}

/** A pod's /etc/hosts. With `hostNetwork` the node's own file, extended. */
export function etcHosts(
  pod: PodObject,
  { ips, hostname, domain, hostFile }: { ips: readonly string[]; hostname: string; domain: string; hostFile: string },
): string {
  const aliases = pod.spec?.hostAliases ?? [];
  if (pod.spec?.hostNetwork === true) {
    return `# Kubernetes-managed hosts file (host network).\n${hostFile}${aliasLines(aliases)}`;
  }
  // With `setHostnameAsFQDN`, the host name has the domain already.
  const short = hostname.endsWith(`.${domain}`) ? hostname.slice(0, -domain.length - 1) : hostname;
  const names = domain === '' ? hostname : `${short}.${domain}\t${short}`;
  return [
    '# Kubernetes-managed hosts file.\n',
    '127.0.0.1\tlocalhost\n',
    '::1\tlocalhost ip6-localhost ip6-loopback\n',
    'fe00::0\tip6-localnet\n',
    'fe00::0\tip6-mcastprefix\n',
    'fe00::1\tip6-allnodes\n',
    'fe00::2\tip6-allrouters\n',
    ...ips.map((ip) => `${ip}\t${names}\n`),
    aliasLines(aliases),
  ].join('');
}

function aliasLines(aliases: readonly DeepReadonly<HostAlias>[]): string {
  if (aliases.length === 0) return '';
  const lines = aliases.map(({ ip, hostnames }) => `${ip}\t${(hostnames ?? []).join('\t')}\n`);
  return `\n# Entries added by HostAliases.\n${lines.join('')}`;
}

/** The pod's host name, at most 63 characters as the kernel and DNS require, and its DNS domain, if it has one. */
export function hostnameOf(
  pod: PodObject,
  clusterDomain: string,
): { readonly hostname: string; readonly domain: string } {
  const { spec, metadata } = pod;
  if (spec?.hostnameOverride !== undefined) return { hostname: spec.hostnameOverride, domain: '' };
  const wanted = spec?.hostname !== undefined && spec.hostname !== '' ? spec.hostname : (metadata?.name ?? '');
  const short = wanted.slice(0, 63).replace(/[-.]+$/, '');
  const domain =
    spec?.subdomain === undefined || spec.subdomain === ''
      ? ''
      : `${spec.subdomain}.${metadata?.namespace}.svc.${clusterDomain}`;
  const hostname = spec?.setHostnameAsFQDN === true && domain !== '' ? `${short}.${domain}` : short;
  return { hostname, domain };
}

/** @throws Error if the kernel would reject the name, which only `setHostnameAsFQDN` can cause */
export function checkHostnameLength(hostname: string): void {
  if (hostname.length <= 64) return;
  throw new Error(
    `failed to construct FQDN from pod hostname and cluster domain, FQDN ${hostname} is too long (64 characters is the max, ${hostname.length} characters requested)`,
  );
}
