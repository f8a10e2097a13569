import { NotFoundException } from '@nestjs/common';
import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { type ControllerDependencies, type Lister } from '#controller';
import { sendRequest } from '#http';
import { type DeepReadonly } from '#machinery';
import { type MetricSource, type ObjectMetric, type ObjectMetricQuery } from './metric-source';
import { MonitorReader } from './monitor-reader';
import { monitoredTargets } from './monitors';
import { PodMetricsReader } from './pod-metrics-reader';
import { scrapeUrl, type ScrapeTarget } from './scrape-target';

/**
 * Metrics that pods serve in Prometheus' format. The annotation `prometheus.io/scrape` says where, or a PodMonitor or ServiceMonitor.
 */
export class ScrapedPods implements MetricSource {
  private readonly pods: Lister<Pod>;
  private readonly reader: PodMetricsReader;
  private readonly monitors: MonitorReader;

  /** @param client may list monitors, Services and EndpointSlices */
  constructor({ informers, clock, logger }: ControllerDependencies, client: Pick<ObjectClient, 'list'>) {
    this.monitors = new MonitorReader(client, clock, logger);
    this.pods = informers.informer(resources.pods).lister;
    this.reader = new PodMetricsReader({ scrape, clock, logger });
  }

  async read(query: ObjectMetricQuery): Promise<readonly ObjectMetric[]> {
    const { metric, series, resource, namespace, name, objects } = query;
    if (resource.group !== '' || resource.resource !== 'pods' || namespace === undefined) throw new NotFoundException();
    const pods = this.pods
      .list(namespace)
      .filter(({ metadata }) => (name === '*' ? objects.matches(metadata.labels) : metadata.name === name));
    const monitoring = await this.monitors.read(namespace);
    const targetsOf = (pod: DeepReadonly<Pod>): readonly ScrapeTarget[] => {
      const monitored = monitoredTargets(pod, monitoring);
      const url = scrapeUrl(pod);
      const isKnown = url === undefined || monitored.some((target) => target.url.href === url.href);
      return isKnown ? monitored : [{ url }, ...monitored];
    };
    const values = await Promise.all(
      pods.map(async (pod) => ({ pod, found: await this.reader.read(pod, targetsOf(pod), metric, series) })),
    );
    return values.flatMap(({ pod, found }) =>
      found === undefined ? [] : [{ object: { kind: 'Pod', apiVersion: '/v1', name: pod.metadata.name }, ...found }],
    );
  }
}

/** Reads a page of metrics. Redirects are not followed. Rejects after 5 s, and for pages of more than 8 MiB. */
async function scrape(url: URL): Promise<string> {
  const { status, text } = await sendRequest(url, {
    headers: { accept: 'text/plain;version=0.0.4' },
    timeoutMs: 5_000,
    maxBytes: 8 << 20,
    // Pods have certificates of their own, if any.
    rejectUnauthorized: false,
  });
  if (status !== 200) throw new Error(`${url.href} responds with ${status}`);
  return text;
}
