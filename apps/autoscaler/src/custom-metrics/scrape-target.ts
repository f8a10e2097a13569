import ipaddr from 'ipaddr.js';
import { type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Series } from './prometheus-text';

/** A page of metrics that a pod serves. */
export interface ScrapeTarget {
  readonly url: URL;
  /** The page is read at most this often. Default: as often as metrics are. */
  readonly intervalMs?: number;
  /** Changes a series, or drops it. Default: series stay as the pod serves them. */
  readonly relabel?: (series: Series) => Series | undefined;
}

/** Where a page is on a pod. */
export interface PageLocation {
  readonly port: number | undefined;
  readonly scheme?: string | undefined;
  readonly path?: string | undefined;
  readonly query?: string;
}

/** Addresses that a pod never has: the machine itself, its link, and groups of machines. */
const forbidden = new Set(['unspecified', 'loopback', 'linkLocal', 'multicast', 'broadcast']);

/** Where a pod serves its metrics, by its `prometheus.io/…` annotations. Undefined if it has none, or is not running. */
export function scrapeUrl(pod: DeepReadonly<Pod>): URL | undefined {
  const annotation = (name: string): string | undefined => pod.metadata?.annotations?.[`prometheus.io/${name}`];
  if (annotation('scrape') !== 'true') return undefined;
  const declared = pod.spec?.containers.flatMap(({ ports = [] }) => ports)[0]?.containerPort;
  const [path, query = ''] = (annotation('path') ?? '/metrics').split('?');
  return urlOn(pod, { port: Number(annotation('port') ?? declared), scheme: annotation('scheme'), path, query });
}

/** The URL of a page. Undefined if the pod is not running, or the port is invalid. */
export function urlOn(
  { status }: DeepReadonly<Pod>,
  { port = 0, scheme, path = '/metrics', query = '' }: PageLocation,
): URL | undefined {
  const ip = status?.podIP ?? '';
  if (status?.phase !== 'Running') return undefined;
  if (!ipaddr.isValid(ip) || forbidden.has(ipaddr.process(ip).range())) return undefined;
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return undefined;
  const own = scheme?.toLowerCase() === 'https' ? 'https' : 'http';
  const url = new URL(`${own}://${ip.includes(':') ? `[${ip}]` : ip}:${port}`);
  url.pathname = path;
  url.search = query;
  return url;
}
