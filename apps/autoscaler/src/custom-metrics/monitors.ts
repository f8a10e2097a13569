import { type EndpointSlice, type Pod, type Service } from '#api';
import {
  type DeepReadonly,
  durationMs,
  type KubernetesObject,
  labelSelectorMatcher,
  type LabelSelector,
} from '#machinery';
import { serviceNameLabel } from '#network';
import { type Series } from './prometheus-text';
import type * as relabeling from './relabeling';
import { type ScrapeTarget, urlOn } from './scrape-target';

/** What matters here of an endpoint in a PodMonitor or ServiceMonitor. */
interface MonitoredEndpoint {
  /** The name of a port: of the container, or of the Service. */
  readonly port?: string;
  readonly portNumber?: number;
  readonly targetPort?: string | number;
  readonly path?: string;
  readonly scheme?: string;
  readonly params?: Readonly<Record<string, readonly string[]>>;
  readonly interval?: string;
  readonly honorLabels?: boolean;
  readonly metricRelabelings?: readonly relabeling.Relabeling[];
}

export interface Monitor extends KubernetesObject {
  readonly spec?: {
    readonly selector?: LabelSelector;
    readonly namespaceSelector?: { readonly any?: boolean; readonly matchNames?: readonly string[] };
    /** Of a PodMonitor. */
    readonly podMetricsEndpoints?: readonly MonitoredEndpoint[];
    /** Of a ServiceMonitor. */
    readonly endpoints?: readonly MonitoredEndpoint[];
  };
}

/** The monitors of the Prometheus operator, and what connects the monitors of Services to the pods of a namespace. */
export interface Monitoring {
  readonly podMonitors: readonly DeepReadonly<Monitor>[];
  readonly serviceMonitors: readonly DeepReadonly<Monitor>[];
  readonly services: readonly DeepReadonly<Service>[];
  readonly slices: readonly DeepReadonly<EndpointSlice>[];
}

type PodView = DeepReadonly<Pod>;

/** The pages of a pod that monitors name. */
export function monitoredTargets(pod: PodView, monitoring: Monitoring): readonly ScrapeTarget[] {
  const { name } = pod.metadata ?? {};
  const { podMonitors, serviceMonitors, services, slices } = monitoring;
  const ofPods = podMonitors
    .filter((monitor) => selects(monitor, pod))
    .flatMap(({ spec }) => spec?.podMetricsEndpoints ?? [])
    .flatMap((endpoint) => {
      const { port = endpoint.portNumber ?? endpoint.targetPort } = endpoint;
      return containerPorts(pod, port).map((number) => target(pod, endpoint, number, { endpoint: String(port ?? '') }));
    });
  const ofServices = serviceMonitors.flatMap((monitor) =>
    services
      .filter((service) => selects(monitor, service))
      .flatMap((service) => {
        const own = slices.filter(
          ({ metadata, endpoints }) =>
            metadata?.labels?.[serviceNameLabel] === service.metadata?.name &&
            endpoints?.some(({ targetRef }) => targetRef?.kind === 'Pod' && targetRef.name === name),
        );
        if (own.length === 0) return [];
        const labels = { service: service.metadata?.name ?? '' };
        return (monitor.spec?.endpoints ?? []).flatMap((endpoint) => {
          const { port, targetPort } = endpoint;
          const numbers =
            port === undefined && targetPort !== undefined
              ? containerPorts(pod, targetPort)
              : own
                  .flatMap(({ ports }) => ports ?? [])
                  .flatMap((one) => (port === undefined || one.name === port ? [one.port ?? 0] : []));
          return numbers.map((number) =>
            target(pod, endpoint, number, { ...labels, endpoint: String(port ?? targetPort ?? '') }),
          );
        });
      }),
  );
  const found = new Map<string, ScrapeTarget>();
  for (const one of [...ofPods, ...ofServices]) if (one !== undefined) found.set(one.url.href, one);
  return [...found.values()];
}

/** Whether a monitor selects a pod or a Service. Without a selector for namespaces it is for its own. */
function selects({ metadata, spec }: DeepReadonly<Monitor>, object: DeepReadonly<KubernetesObject>): boolean {
  const { any = false, matchNames = [] } = spec?.namespaceSelector ?? {};
  const names = matchNames.length === 0 ? [metadata?.namespace ?? ''] : matchNames;
  if (!any && !names.includes(object.metadata?.namespace ?? '')) return false;
  return labelSelectorMatcher(spec?.selector ?? {}).matches(object.metadata?.labels);
}

/** The numbers of a pod's ports by name or number; of all ports, if neither is given. */
function containerPorts({ spec }: PodView, port: string | number | undefined): readonly number[] {
  if (typeof port === 'number') return [port];
  const declared = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].flatMap(({ ports = [] }) => ports);
  return declared.filter(({ name }) => port === undefined || name === port).map(({ containerPort }) => containerPort);
}

function target(
  pod: PodView,
  { scheme, path, params = {}, interval, honorLabels = false, metricRelabelings = [] }: DeepReadonly<MonitoredEndpoint>,
  port: number,
  labels: Readonly<Record<string, string>>,
): ScrapeTarget | undefined {
  const query = new URLSearchParams(
    Object.entries(params).flatMap(([key, values]) => values.map((value): [string, string] => [key, value])),
  );
  const url = urlOn(pod, { port, scheme, path, query: query.toString() });
  if (url === undefined) return undefined;
  const known = { namespace: pod.metadata?.namespace ?? '', pod: pod.metadata?.name ?? '', ...labels };
  return {
    url,
    intervalMs: durationMs(interval ?? '') ?? 0,
    relabel: (series) => {
      const labeled = withLabels(series, known, honorLabels);
      return metricRelabelings.length === 0 ? labeled : loadRelabeling().relabel(labeled, metricRelabelings);
    },
  };
}

/** Adds the labels of the target. As in Prometheus, labels of the series are renamed if they have the same name. */
function withLabels(series: Series, known: Readonly<Record<string, string>>, honorsOwn: boolean): Series {
  if (honorsOwn) return { ...series, labels: { ...known, ...series.labels } };
  const own = Object.entries(series.labels).map(([name, value]) => [
    Object.hasOwn(known, name) ? `exported_${name}` : name,
    value,
  ]);
  return { ...series, labels: { ...(Object.fromEntries(own) as Record<string, string>), ...known } };
}

/** Loads regular expressions on demand: they take 3 MB, and most monitors have no rules. */
function loadRelabeling(): typeof relabeling {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./relabeling') as typeof relabeling;
}
