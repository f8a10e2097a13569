import { Inject, Injectable } from '@nestjs/common';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { type Clock } from '#machinery';
import { type Latencies, LatencyHistogram, renderMetrics } from '#telemetry';
import { type ApiRequest } from '../request/api-request';
import { isLongRunning } from '../request/long-running';
import { dryRunErrors } from '../request/options';
import { type PathRoute } from '../request/path-route';
import { infoOf, type RequestInfo } from '../request/request-info';
import { ResourceTable } from '../resources/resource-table';
import { CLOCK } from '../tokens';

const verbs: Readonly<Record<string, string>> = {
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETECOLLECTION',
  get: 'GET',
  list: 'LIST',
  watch: 'WATCH',
};

const labelNames = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'] as const;

// Upstream's buckets, which recording rules select by value.
const sliBuckets = [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60];
const expirationBuckets = [
  0, 1800, 3600, 7200, 21600, 43200, 86400, 172800, 345600, 604800, 2592000, 7776000, 15552000, 31104000,
];

type Labels = Readonly<Record<(typeof labelNames)[number], string>>;

/** Requests with the same labels and status code. */
interface Requests {
  readonly labels: Labels & { readonly dry_run: string; readonly code: number };
  count: number;
  readonly duration: Latencies;
  readonly sli: Latencies;
}

/** Clients can name resources that do not exist. Requests beyond this number of series are counted without their resource. */
const maximumSeries = 5_000;

/** The metrics of kube-apiserver that dashboards and alerts use. */
@Injectable()
export class GatewayMetrics {
  private readonly requests = new Map<string, Requests>();
  private readonly running = { readOnly: 0, mutating: 0 };
  /** Other parts of the gateway add their metrics. */
  readonly registry = new Registry();
  readonly terminatedWatchers = new Counter({
    name: 'apiserver_terminated_watchers_total',
    help: 'Number of watches that were ended because their clients read too slowly.',
    labelNames: ['group', 'resource'] as const,
    registers: [this.registry],
  });
  readonly cancellingConnections = new Counter({
    name: 'nestor_gateway_http2_cancellation_limit_total',
    help: 'Number of HTTP/2 connections that got GOAWAY because their clients cancelled too many requests.',
    registers: [this.registry],
  });
  private readonly terminations = new Counter({
    name: 'apiserver_request_terminations_total',
    help: 'Number of requests which apiserver terminated in self-defense.',
    labelNames: [...labelNames, 'code'] as const,
    registers: [this.registry],
  });
  private readonly duration = new LatencyHistogram(
    'apiserver_request_duration_seconds',
    'Response latency distribution in seconds for each verb, dry run value, group, version, resource, subresource, scope and component.',
    [0.005, 0.025, ...sliBuckets],
    this.registry,
  );
  private readonly sliDuration = new LatencyHistogram(
    'apiserver_request_sli_duration_seconds',
    'Response latency distribution (not counting webhook duration and priority & fairness queue wait times) in seconds for each verb, group, version, resource, subresource, scope and component.',
    sliBuckets,
    this.registry,
  );
  private readonly expiration = new Histogram({
    name: 'apiserver_client_certificate_expiration_seconds',
    help: 'Distribution of the remaining lifetime on the certificate used to authenticate a request.',
    buckets: expirationBuckets,
    registers: [this.registry],
  });

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    table: ResourceTable,
  ) {
    const { requests, running } = this;
    new Counter({
      name: 'apiserver_request_total',
      help: 'Counter of apiserver requests broken out for each verb, dry run value, group, version, resource, scope, component, and HTTP response code.',
      labelNames: [...labelNames, 'dry_run', 'code'] as const,
      registers: [this.registry],
      collect() {
        this.reset();
        for (const { labels, count } of requests.values()) this.inc(labels, count);
      },
    });
    new Gauge({
      name: 'apiserver_current_inflight_requests',
      help: 'Number of currently used inflight requests, by request kind.',
      labelNames: ['request_kind'] as const,
      registers: [this.registry],
      collect() {
        for (const [request_kind, count] of Object.entries(running)) this.set({ request_kind }, count);
      },
    });
    const objects = new Gauge({
      name: 'apiserver_storage_objects',
      help: 'Number of stored objects at the time of last check split by kind.',
      labelNames: ['resource'] as const,
      aggregator: 'max',
      registers: [this.registry],
      collect: () => {
        for (const { definition, cache } of table.all) objects.set({ resource: definition.plural }, cache.size);
      },
    });
    const byGroup = new Gauge({
      name: 'apiserver_resource_objects',
      help: 'Number of stored objects at the time of last check split by kind.',
      labelNames: ['group', 'resource'] as const,
      aggregator: 'max',
      registers: [this.registry],
      collect: () => {
        for (const { definition, cache } of table.all) {
          byGroup.set({ group: definition.group, resource: definition.plural }, cache.size);
        }
      },
    });
  }

  /**
   * Call it when a request starts, and the returned function once when it ends.
   * @param url path and query
   */
  begin(method: string, url: string): (request: ApiRequest | undefined, code: number) => void {
    const start = this.clock.monotonic();
    // A watch is not in flight until it ends: it would occupy a place for minutes.
    const isCounted = !/[?&](?:watch|follow)=/.test(url);
    const kind = method === 'GET' || method === 'HEAD' ? 'readOnly' : 'mutating';
    if (isCounted) this.running[kind]++;
    return (request, code) => {
      if (isCounted) this.running[kind]--;
      this.record(request, method, code, (this.clock.monotonic() - start) / 1000);
    };
  }

  /** A client has authenticated with a certificate that is valid until `validTo`, in milliseconds since the epoch. */
  certificateUsed(validTo: number): void {
    this.expiration.observe((validTo - this.clock.now()) / 1000);
  }

  private record(request: ApiRequest | undefined, method: string, code: number, seconds: number): void {
    const info = request === undefined ? undefined : infoOf(request);
    const verb = verbs[info?.verb ?? ''] ?? method;
    const requests = this.requestsOf(info, verb, request === undefined ? '' : dryRunOf(request.query), code);
    requests.count++;
    if (code === 504) {
      const { dry_run: _dropped, ...labels } = requests.labels;
      this.terminations.inc(labels);
    }
    if (info !== undefined && isLongRunning(info)) return;
    requests.duration.observe(seconds);
    requests.sli.observe(seconds);
  }

  private requestsOf(info: RequestInfo | undefined, verb: string, dry_run: string, code: number): Requests {
    const { group = '', version = '', resource = '', subresource = '' } = info ?? {};
    const scope = scopeOf(info);
    const key = `${verb}\0${group}\0${version}\0${resource}\0${subresource}\0${scope}\0${dry_run}\0${code}`;
    const known = this.requests.get(key);
    if (known !== undefined) return known;
    if (info !== undefined && this.requests.size >= maximumSeries)
      return this.requestsOf(undefined, verb, dry_run, code);
    const sli = { verb, group, version, resource, subresource, scope, component: 'apiserver' };
    const made = {
      labels: { ...sli, dry_run, code },
      count: 0,
      duration: this.duration.of({ ...sli, dry_run }),
      sli: this.sliDuration.of(sli),
    };
    this.requests.set(key, made);
    return made;
  }

  /** `/metrics`. @param render default: the metrics of this process */
  route(render = (): Promise<string> => renderMetrics(this.registry)): PathRoute {
    return async (request) => {
      if (request.path !== '/metrics') return undefined;
      const text = await render();
      return {
        type: 'raw',
        status: 200,
        headers: { 'content-type': this.registry.contentType },
        body: Buffer.from(text),
      };
    };
  }
}

/** Upstream's label for the parameter `dryRun`. */
function dryRunOf(query: URLSearchParams): string {
  if (!query.has('dryRun')) return '';
  return dryRunErrors(query.getAll('dryRun')).length === 0 ? 'All' : 'invalid';
}

function scopeOf(info: RequestInfo | undefined): string {
  if (info?.isResourceRequest !== true) return '';
  if (info.name !== '') return 'resource';
  return info.namespace === '' ? 'cluster' : 'namespace';
}
