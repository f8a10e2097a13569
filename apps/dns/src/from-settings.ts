import { hostname } from 'node:os';
import { nodeNameOf } from '#machinery';
import {
  type Address,
  type ComponentContext,
  type ComponentDependencies,
  hostAddresses,
  type Settings,
  users,
} from '#process';
import { type RunningComponent } from '#telemetry';
import { announceDns } from './announce-dns';
import { type DnsConfig, type RunningDns } from './config';
import { type settings } from './settings';

type DnsSettings = Settings<typeof settings>;

const ANY = '0.0.0.0';

export function dnsConfig(values: DnsSettings): DnsConfig {
  const toEndpoint = ({ host, port }: Address) => ({ address: host, port });
  return {
    listen: values.LISTEN_ADDRESS.map(toEndpoint),
    clients: values.DNS_CLIENTS,
    zone: values.CLUSTER_DOMAIN,
    hostAddress: values.DNS_HOST_ADDRESS,
    ttl: values.DNS_TTL,
    upstreams: values.DNS_UPSTREAMS?.map(toEndpoint),
  };
}

/**
 * Publishes the server as an endpoint of the Service `kube-dns`, which pods have in resolv.conf. Does not wait for that: a webhook or a quota may
 * refuse the writes, which are retried.
 */
export function publishDns(
  dns: RunningDns,
  { CLUSTER_DNS: clusterIp, ADVERTISE_ADDRESS: advertised, REPLICA: replica = nodeNameOf(hostname()) }: DnsSettings,
  dependencies: ComponentDependencies,
  { logger, succession }: ComponentContext,
): RunningComponent {
  const name = 'DNS announcer';
  if (clusterIp === undefined) return { name, stop: () => Promise.resolve() };
  const endpoints = dns.addresses.map(({ address, port }) => ({
    address: advertised ?? (address === ANY ? (hostAddresses()[0] ?? address) : address),
    port,
  }));
  const stopping = new AbortController();
  const { signal } = stopping;
  let problems = ['the Service kube-system/kube-dns has no endpoint'];
  const announcing = announceDns(
    { clusterIp, endpoints, replica },
    { ...dependencies.as(users.dns, 'dns'), signal, isReplaced: succession?.isReplaced },
  ).then(
    (announcer) => {
      problems = [];
      return announcer;
    },
    (error: unknown) => {
      if (!signal.aborted) logger.error({ err: error }, 'cannot publish the DNS server');
    },
  );
  return {
    name,
    problems: () => problems,
    stop: async () => {
      stopping.abort();
      await (await announcing)?.stop();
    },
  };
}
