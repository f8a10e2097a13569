import { findCondition } from '#machinery';
import { isPodReady } from '#pods';
import { refOf } from '../problem';
import { namespaceOf } from '../cluster-view';
import { type Context, type Finding, finding, quote } from '../finding';
import { type Listener, listenersOf, loopbackEvidence, udpOnlyEvidence } from '../listening';
import {
  closedPortFinding,
  type Endpoint,
  endpointOf,
  hasStarted,
  otherProtocolFinding,
  socketsOf,
  wrongProtocolFinding,
} from '../observations';
import { hasNoClusterIp, mentionsPort, targetPortIn, webPorts } from '../ports';
import { ongoingRefusals, type Refusal } from '../refusals';
import { wordsOf } from '../settings';
import { type Of } from '../snapshot';
import { byAge, type Container, isBatch } from '../workloads';
import { wrongSelectorFinding } from '../wrong-selector';
import { type ContainerInPod } from './container-in-pod';

/** Without a probe, a pod is ready before its program listens. */
const startMs = 30_000;

/** A ready pod behind a Service, of which no probe proves that it accepts connections. */
interface UnprobedServer extends Pick<ContainerInPod, 'workload' | 'pod' | 'container'> {
  readonly service: Of<'Service'>;
  /** The TCP ports of the pod to which the Service sends. */
  readonly targets: readonly number[];
}

function hasNetworkProbe({ startupProbe, readinessProbe, livenessProbe }: Container): boolean {
  return [startupProbe, readinessProbe, livenessProbe].some(
    (probe) => probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc,
  );
}

/** Pods with a sidecar are left out, because a sidecar may forward the traffic to any port on the loopback address. */
function* unprobedServers({ view, workloads }: Context): Iterable<UnprobedServer> {
  for (const service of view.live('Service')) {
    if (service.spec?.type === 'ExternalName') continue;
    const ports = (service.spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');
    for (const workload of workloads.selectedBy(namespaceOf(service), service.spec?.selector)) {
      const pod = workload.pods.filter(isPodReady).sort(byAge).at(-1);
      if (pod?.spec === undefined || isBatch(workload)) continue;
      const { spec } = pod;
      const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
      const [container, ...others] = [...spec.containers, ...sidecars];
      if (container === undefined || others.length > 0 || hasNetworkProbe(container)) continue;
      const targets = ports.flatMap((port) => targetPortIn(spec, port) ?? []);
      if (targets.length > 0) yield { service, workload, pod, container, targets };
    }
  }
}

/** The node reaches the pod on this port, so its sockets need no inspection. */
function isProbed({ container: { readinessProbe, ports }, port, protocol }: Endpoint): boolean {
  if (protocol !== 'TCP') return false;
  const probed = (readinessProbe?.httpGet ?? readinessProbe?.tcpSocket ?? readinessProbe?.grpc)?.port;
  return probed !== undefined && (ports?.find(({ name }) => name === probed)?.containerPort ?? probed) === port;
}

function endpointsOf(context: Context, service: Of<'Service'>): Endpoint[] {
  if (hasNoClusterIp(service)) return [];
  return (service.spec?.ports ?? []).flatMap((port) => endpointOf(context, service, port) ?? []);
}

/** Services often have unused ports, and stand in front of workers that serve nothing. Neither is reported. */
function* socketFindings(context: Context): Iterable<Finding> {
  for (const service of context.view.live('Service')) {
    const endpoints = endpointsOf(context, service);
    if (endpoints.some(isProbed)) continue;
    const closed = endpoints.map((endpoint) => closedPortFinding(context, endpoint));
    // Beside a port with the wrong protocol, the other ports may be merely unused.
    if (!closed.every(Boolean) || closed.some((found) => found?.id === 'listens-on-other-protocol')) continue;
    const first = closed.find((found) => found?.id !== 'target-port-closed');
    if (first !== undefined) yield first;
  }
}

/** A port that the program has open is in use, so its wrong protocol counts even if the other ports of the Service work. */
function* protocolFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  for (const endpoint of view.live('Service').flatMap((service) => endpointsOf(context, service))) {
    if (isProbed(endpoint)) continue;
    const isInspected = hasStarted(view, endpoint) && socketsOf(view, endpoint) !== undefined;
    const found = isInspected ? wrongProtocolFinding(context, endpoint) : loggedProtocolFinding(context, endpoint);
    if (found !== undefined) yield found;
  }
}

/** A program may listen on TCP without logging it, so this is a warning. */
function loggedProtocolFinding({ view }: Context, endpoint: Endpoint): Finding | undefined {
  const { pod, container, port, protocol } = endpoint;
  const evidence = protocol === 'TCP' ? udpOnlyEvidence(view.logOf(pod, container.name), port) : undefined;
  const found = evidence && otherProtocolFinding(endpoint, evidence);
  return found && { ...found, severity: 'warning' };
}

/** Compares where servers listen with where their Services send. Without their sockets, their logs and settings have to tell. */
export function* listenerFindings(context: Context): Iterable<Finding> {
  yield* socketFindings(context);
  yield* protocolFindings(context);
  const refusals = ongoingRefusals(context);
  for (const server of unprobedServers(context)) {
    const isInspected = !hasNoClusterIp(server.service) && hasStarted(context.view, server);
    if (isInspected && socketsOf(context.view, server)?.length) continue;
    const log = context.view.logOf(server.pod, server.container.name);
    const wrongPort = otherPortFinding(context, server, log) ?? refusedPortFinding(server, log, refusals);
    const found =
      loopbackFinding(context, server, log) ??
      (wrongPort && (wrongSelectorFinding(context, server.service) ?? wrongPort));
    if (found !== undefined) yield found;
  }
}

function loopbackFinding({ view }: Context, server: UnprobedServer, log: readonly string[]): Finding | undefined {
  const { workload, pod, container, targets } = server;
  for (const port of targets) {
    const evidence = loopbackEvidence(view, { workload, container, podIp: pod.status?.podIP }, log, port);
    if (evidence === undefined) continue;
    const params = { container: container.name, address: `127.0.0.1:${port}` };
    return finding('listens-on-localhost', workload.ref, params, { evidence, affected: [refOf(pod)] });
  }
  return undefined;
}

/** A container may listen on more ports than it shows, so this needs a port that is not declared, and no sign of any target port. */
function otherPortFinding({ view }: Context, server: UnprobedServer, log: readonly string[]): Finding | undefined {
  const { service, workload, container, targets } = server;
  if (hasNoClusterIp(service)) return undefined;
  const listeners = listenersOf(view, server, log);
  const isTarget = ({ port }: Listener): boolean => targets.includes(port);
  const isDeclared = (port: number): boolean =>
    container.ports?.some(({ containerPort }) => containerPort === port) === true;
  if (listeners.some(isTarget) || targets.some((port) => mentionsPort([log, wordsOf(container), container.env], port)))
    return undefined;
  const actual = listeners.find(({ port }) => !isDeclared(port) || !targets.some(isDeclared));
  if (actual === undefined || (targets.length > 1 && !webPorts.has(actual.port))) return undefined;
  return finding(
    'listens-on-other-port',
    refOf(service),
    { port: targets.join(', '), container: container.name, actual: actual.port },
    {
      severity: 'warning',
      field: ['spec', 'ports'],
      evidence: actual.evidence,
      affected: [workload.ref],
      // If the spec shows the same mistake, that cause is enough.
      symptomOf: refOf(service),
    },
  );
}

/** A server that does not say where it listens, and that has refused a client long after its start. */
function refusedPortFinding(
  { service, workload, pod, container }: UnprobedServer,
  log: readonly string[],
  refusals: readonly Refusal[],
): Finding | undefined {
  const readySince = Date.parse(findCondition(pod.status, 'Ready')?.lastTransitionTime ?? '');
  const refusal = refusals.find((each) => each.service === service && each.time - readySince >= startMs);
  const port = refusal && targetPortIn(workload.spec, refusal.port);
  if (refusal === undefined || port === undefined || hasNoClusterIp(service) || mentionsPort(log, port))
    return undefined;
  return finding(
    'target-port-closed',
    refOf(service),
    { port, container: container.name },
    {
      severity: 'warning',
      field: ['spec', 'ports'],
      evidence: quote('log', refusal.line),
      affected: [workload.ref],
      // A wrong port in the spec, or a NetworkPolicy, is the more precise cause.
      symptomOf: refOf(service),
    },
  );
}
