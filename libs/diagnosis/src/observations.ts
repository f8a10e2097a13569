import { type ContainerStatus } from '#api';
import { type DeepReadonly } from '#machinery';
import { isPodReady } from '#pods';
import { type Evidence, formatRef, refOf } from './problem';
import { type ClusterView, nameOf, namespaceOf } from './cluster-view';
import { crashBehindClosedPort } from './crashed-program';
import { type Context, type Finding, finding, quote } from './finding';
import {
  type ContainerName,
  type HttpOutcome,
  type Inspection,
  isSuccess,
  type ListeningSocket,
  type PodRequest,
} from './inspections';
import {
  declaredPorts,
  hasNoClusterIp,
  otherProtocol,
  type Protocol,
  sendsTo,
  type ServicePort,
  targetPortIn,
} from './ports';
import { type Of, type Snapshot } from './snapshot';
import { byAge, type Container, hasLabels, type Workload } from './workloads';
import { wrongSelectorFinding } from './wrong-selector';

interface PodContainer {
  readonly pod: Of<'Pod'>;
  readonly container: Container;
}

/** Where one port of a Service leads. */
export interface Endpoint extends PodContainer {
  readonly service: Of<'Service'>;
  readonly workload: Workload;
  /** Whether only other workloads of the Service declare the port. */
  readonly isStranger: boolean;
  readonly port: number;
  readonly protocol: Protocol;
}

/** The response of a pod, and the change of the request with which the pod accepts it. */
export interface Exchange {
  readonly response: HttpOutcome;
  readonly remedy?: 'scheme' | 'host';
  readonly evidence: readonly Evidence[];
}

/** Without a probe, a pod is ready before its program listens. */
const startSeconds = 10;
/** Linux gives the sockets of clients this port or a higher one. */
const firstEphemeralPort = 32_768;
const meshProxy = /^(istio|linkerd)-proxy$|envoy|^kuma-sidecar$|^consul-dataplane$/;

function statusOf({ pod, container }: PodContainer): DeepReadonly<ContainerStatus> | undefined {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  return [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container.name);
}

export function hasStarted(view: ClusterView, subject: PodContainer): boolean {
  return view.isOlderThan(statusOf(subject)?.state?.running?.startedAt, startSeconds);
}

/** Leaves the pods of other namespaces alone. */
export function inspectingOnly(snapshot: Snapshot, namespaces: readonly (string | undefined)[]): Snapshot {
  return {
    ...snapshot,
    inspect: (request) =>
      'namespace' in request && namespaces.includes(request.namespace) ? snapshot.inspect?.(request) : undefined,
  };
}

/** Undefined unless a real process runs in the container. */
export function runningContainer(subject: PodContainer): ContainerName | undefined {
  const { state, containerID = '' } = statusOf(subject) ?? {};
  if (state?.running === undefined || containerID.startsWith('fake://')) return undefined;
  return { namespace: namespaceOf(subject.pod), pod: nameOf(subject.pod), container: subject.container.name };
}

/** The sockets of the whole pod. Undefined if they were not inspected. */
export function inspectSockets(view: ClusterView, subject: PodContainer): Inspection | undefined {
  const name = runningContainer(subject);
  return name && view.snapshot.inspect?.({ kind: 'sockets', ...name });
}

/** The sockets on which the whole pod listens. Undefined if they were not inspected. */
export function socketsOf(
  view: ClusterView,
  subject: PodContainer,
  protocol: Protocol = 'TCP',
): readonly ListeningSocket[] | undefined {
  const inspection = inspectSockets(view, subject);
  return protocol === 'TCP' ? inspection?.sockets : inspection?.udpSockets;
}

export function listensOn(view: ClusterView, subject: PodContainer, port: number, protocol: Protocol): boolean {
  return socketsOf(view, subject, protocol)?.some((socket) => socket.port === port) === true;
}

export function countOomKills(view: ClusterView, subject: PodContainer): number {
  return inspectSockets(view, subject)?.oomKills ?? 0;
}

export function socketEvidence(
  sockets: readonly ListeningSocket[] | undefined,
  protocol: Protocol = 'TCP',
): Evidence[] {
  const suffix = protocol === 'TCP' ? '' : `/${protocol}`;
  const addresses = [...new Set(sockets?.map(({ address, port }) => `${address}:${port}${suffix}`))];
  return quote('listens', sockets && (addresses.join(', ') || `on no ${protocol} port`));
}

export function responseOf(view: ClusterView, subject: PodContainer, request: PodRequest): HttpOutcome | undefined {
  const name = runningContainer(subject);
  return name && view.snapshot.inspect?.({ kind: 'pod', ...name, ...request })?.response;
}

export function responseEvidence({ isTls, port, path, headers }: PodRequest, response?: HttpOutcome): Evidence[] {
  const target = `${isTls ? 'HTTPS' : 'HTTP'} to port ${port}, Host ${headers['host']}`;
  return quote('request', response && `GET ${path} (${target}) → ${response.text}`);
}

/** Sends a request. If the pod rejects it, the other scheme and other hosts are tried. */
export function exchangeWith(
  view: ClusterView,
  subject: PodContainer,
  request: PodRequest,
  otherHosts: readonly string[] = [],
): Exchange | undefined {
  const response = responseOf(view, subject, request);
  if (response === undefined) return undefined;
  const { status = 0, failure, text } = response;
  const evidence = responseEvidence(request, response);
  const attempt = (change: Partial<PodRequest>) => {
    const other = responseOf(view, subject, { ...request, ...change });
    return { other, evidence: [...evidence, ...responseEvidence({ ...request, ...change }, other)] };
  };
  const byScheme =
    failure === 'protocol' || (status === 400 && !request.isTls) ? attempt({ isTls: !request.isTls }) : undefined;
  const mayBeHost = [400, 403, 404, 421].includes(status);
  const byHost = (mayBeHost ? [...otherHosts, 'localhost'] : [])
    .map((host) => attempt({ headers: { ...request.headers, host } }))
    .find(({ other }) => isSuccess(other));
  if ((byScheme?.other?.status ?? 400) !== 400)
    return { response, remedy: 'scheme', evidence: byScheme?.evidence ?? [] };
  const namesHost =
    mayBeHost &&
    /host header|(disallowed|invalid|blocked|untrusted) ?(http_)?(host|domain)|host.{0,60}not allowed/i.test(text);
  return { response, remedy: byHost || namesHost ? 'host' : undefined, evidence: byHost?.evidence ?? evidence };
}

/** The newest ready pod behind a TCP or UDP port of a Service. */
export function endpointOf(
  { workloads }: Context,
  service: Of<'Service'>,
  servicePort: ServicePort,
): Endpoint | undefined {
  const { selector = {}, type } = service.spec ?? {};
  const { protocol = 'TCP' } = servicePort;
  if (type === 'ExternalName' || (protocol !== 'TCP' && protocol !== 'UDP')) return undefined;
  const selected = workloads.selectedBy(namespaceOf(service), selector);
  for (const workload of selected) {
    const pod = workload.pods
      .filter(
        (each) => isPodReady(each) && !each.metadata?.deletionTimestamp && hasLabels(each.metadata?.labels, selector),
      )
      .sort(byAge)
      .at(-1);
    const port = pod?.spec && targetPortIn(pod.spec, servicePort);
    const { containers = [] } = pod?.spec ?? {};
    const container =
      containers.find(({ ports }) => ports?.some((each) => each.containerPort === port)) ?? containers[0];
    if (!pod || !port || !container) continue;
    const declaring = selected.filter(({ spec }) => declaredPorts(spec).some((each) => each.containerPort === port));
    return {
      service,
      workload,
      pod,
      container,
      port,
      protocol,
      isStranger: declaring.length > 0 && !declaring.includes(workload),
    };
  }
  return undefined;
}

/** A program that has the port of the Service open, but only for the other one of TCP and UDP. */
export function wrongProtocolFinding({ view }: Context, endpoint: Endpoint): Finding | undefined {
  const { port, protocol } = endpoint;
  const actual = otherProtocol[protocol];
  if (!hasStarted(view, endpoint) || socketsOf(view, endpoint, protocol) === undefined) return undefined;
  if (listensOn(view, endpoint, port, protocol) || !listensOn(view, endpoint, port, actual)) return undefined;
  const sockets = socketsOf(view, endpoint, actual)?.filter((socket) => socket.port === port);
  return otherProtocolFinding(endpoint, socketEvidence(sockets, actual));
}

/** Undefined if the Service works although the program does not use the protocol of the endpoint. */
export function otherProtocolFinding(endpoint: Endpoint, evidence: readonly Evidence[]): Finding | undefined {
  const { service, workload, container, port, protocol } = endpoint;
  const actual = otherProtocol[protocol];
  const ports = service.spec?.ports ?? [];
  // Charts offer a port with both protocols, of which a program may use one.
  if (hasNoClusterIp(service) || ports.some((each) => sendsTo(workload.spec, each, port, actual))) return undefined;
  const index = ports.findIndex((each) => sendsTo(workload.spec, each, port, protocol));
  const isDeclared = declaredPorts(workload.spec).some(
    (each) => each.containerPort === port && (each.protocol ?? 'TCP') === actual,
  );
  return finding(
    'listens-on-other-protocol',
    refOf(service),
    { port, protocol, container: container.name, actual },
    {
      field: ['spec', 'ports', Math.max(index, 0), 'protocol'],
      evidence,
      affected: [workload.ref],
      // If the spec shows the same mistake, that cause is enough.
      symptomOf: isDeclared ? refOf(service) : undefined,
    },
  );
}

/** Why the sockets of a pod accept no connection from its Service. Undefined if they do, or if that is unknown. */
export function closedPortFinding(context: Context, endpoint: Endpoint): Finding | undefined {
  const { view } = context;
  const { service, workload, pod, container, port, protocol } = endpoint;
  if (!hasStarted(view, endpoint)) return undefined;
  // A service mesh redirects connections to its proxy.
  const all = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
  const bound = all.some(({ name }) => meshProxy.test(name)) ? undefined : socketsOf(view, endpoint, protocol);
  if (bound === undefined) return undefined;
  const wrongProtocol = wrongProtocolFinding(context, endpoint);
  if (wrongProtocol !== undefined) return wrongProtocol;
  const sockets = bound.filter((each) => protocol === 'TCP' || each.port === port || each.port < firstEphemeralPort);
  const open = [...new Set(sockets.filter(({ isLoopback }) => !isLoopback).map((each) => each.port))];
  if (open.includes(port)) return undefined;
  const evidence = socketEvidence(sockets, protocol);
  if (sockets.some((each) => each.port === port)) {
    const params = { container: container.name, address: `127.0.0.1:${port}` };
    return finding('listens-on-localhost', workload.ref, params, { evidence, affected: [refOf(pod)] });
  }
  const crash = crashBehindClosedPort(view, workload.ref, endpoint, open.length > 0);
  if (crash !== undefined) return crash;
  if (endpoint.isStranger) {
    const params = { workload: formatRef(workload.ref), port };
    return finding('service-selects-other-pods', refOf(service), params, { field: ['spec', 'selector'], evidence });
  }
  const wrongSelector = wrongSelectorFinding(context, service);
  if (wrongSelector !== undefined) return wrongSelector;
  const params = { port: String(port), container: container.name };
  const details = { field: ['spec', 'ports'], evidence, affected: [workload.ref], symptomOf: refOf(service) };
  return open.length === 0 || pod.spec?.hostNetwork
    ? finding('target-port-closed', refOf(service), params, details)
    : finding('listens-on-other-port', refOf(service), { ...params, actual: open.join(', ') }, details);
}
