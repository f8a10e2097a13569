import { type Node, type Pod, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { serviceNameLabel } from '#network';
import { type CurrentObjects } from '../objects/object-state';
import { type ComponentAddress } from './component-addresses';
import { type SeparateProcess } from './processes.service';

/** An element of Prometheus' `http_sd_config` format. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>> & { readonly job: string };
}

export interface TargetOptions {
  /** Host and port at which the client reaches the gateway. */
  readonly gateway: string;
  /** The client reaches nothing but the gateway, which forwards requests to nodes and pods. */
  readonly isProxied: boolean;
  /** Programs whose metrics this server has. */
  readonly programs: readonly string[];
  readonly components: readonly ComponentAddress[];
  /** Other processes whose metrics this server can read. */
  readonly processes: readonly SeparateProcess[];
}

const metricsPath = '/apis/monitoring.nestor.dev/v1/metrics';
const kubeletPaths = ['/metrics', '/metrics/cadvisor', '/metrics/probes', '/metrics/resource'];

/** All targets of the cluster, with the labels that public dashboards and rules for Kubernetes select by. */
export function targetsOf(objects: CurrentObjects, options: TargetOptions): TargetGroup[] {
  const { gateway, programs, components, processes } = options;
  // Where components are separate processes, this one reports its metrics, too.
  const reported = new Set(processes.map(({ job }) => job));
  const own = programs.filter((job) => !reported.has(job)).map((job) => target(gateway, job, `${metricsPath}/${job}`));
  const others = processes.map(({ id, job, instance }) => target(gateway, job, `${metricsPath}/${id}`, { instance }));
  const separate = components.map(({ job, address }) => target(address, job, '/metrics', {}, 'http'));
  return [
    ...gateways(objects, options),
    ...own,
    ...others,
    ...separate,
    ...objects(resources.nodes).flatMap((node) => kubelet(node, options)),
    ...objects(resources.pods).flatMap((pod) => annotatedPod(pod, options)),
  ];
}

function target(
  address: string,
  job: string,
  path: string,
  labels: Readonly<Record<string, string>> = {},
  scheme = 'https',
): TargetGroup {
  return { targets: [address], labels: { job, __scheme__: scheme, __metrics_path__: path, ...labels } };
}

/** Each gateway counts its own requests, so a client that reaches them scrapes all of them. */
function gateways(objects: CurrentObjects, { gateway, isProxied }: TargetOptions): TargetGroup[] {
  const slices = objects(resources.endpointSlices).filter(
    ({ metadata }) => metadata?.namespace === 'default' && metadata.labels?.[serviceNameLabel] === 'kubernetes',
  );
  const addresses = slices.flatMap(({ endpoints, ports }) =>
    (endpoints ?? []).flatMap((endpoint) =>
      endpoint.addresses.map((address) => `${address}:${ports?.[0]?.port ?? 443}`),
    ),
  );
  const reachable = isProxied || addresses.length === 0 ? [gateway] : addresses;
  return reachable.map((address) => target(address, 'apiserver', '/metrics'));
}

function kubelet({ metadata, status }: DeepReadonly<Node>, { gateway, isProxied }: TargetOptions): TargetGroup[] {
  const { name = '' } = metadata ?? {};
  const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
  const port = status?.daemonEndpoints?.kubeletEndpoint?.Port;
  if (address === undefined || !port) return [];
  return kubeletPaths.map((path) => {
    const labels = { node: name, metrics_path: path };
    return isProxied
      ? target(gateway, 'kubelet', `/api/v1/nodes/${name}/proxy${path}`, { ...labels, instance: name })
      : target(`${address}:${port}`, 'kubelet', path, labels);
  });
}

const annotation = 'prometheus.io/';

/** A pod with the annotation `prometheus.io/scrape: "true"`. Without `prometheus.io/port`, each of its declared ports is a target. */
function annotatedPod({ metadata, spec, status }: DeepReadonly<Pod>, options: TargetOptions): TargetGroup[] {
  const { name = '', namespace = '', annotations = {} } = metadata ?? {};
  const { podIP = '', phase } = status ?? {};
  if (annotations[`${annotation}scrape`] !== 'true' || phase !== 'Running' || podIP === '') return [];
  const scheme = annotations[`${annotation}scheme`] === 'https' ? 'https' : 'http';
  const path = pathOf(annotations[`${annotation}path`]);
  const declared = (spec?.containers ?? []).flatMap(({ ports = [] }) =>
    ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP').map(({ containerPort }) => String(containerPort)),
  );
  const { [`${annotation}port`]: port } = annotations;
  const labels = { namespace, pod: name, node: spec?.nodeName ?? '' };
  const ports = port === undefined ? declared : [port].filter((text) => /^\d{1,5}$/.test(text));
  return ports.map((each) => {
    if (!options.isProxied) return target(`${podIP}:${each}`, 'kubernetes-pods', path, labels, scheme);
    const proxied = `/api/v1/namespaces/${namespace}/pods/${scheme}:${name}:${each}/proxy${path}`;
    return target(options.gateway, 'kubernetes-pods', proxied, { ...labels, instance: `${podIP}:${each}` });
  });
}

/** Resolves `..`, with which an annotation could lead Prometheus to other paths of the gateway. */
function pathOf(text = '/metrics'): string {
  const base = 'http://pod/';
  return URL.canParse(text, base) ? new URL(text, base).pathname : '/metrics';
}
