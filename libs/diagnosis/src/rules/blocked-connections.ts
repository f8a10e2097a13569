import { isValid, parse } from 'ipaddr.js';
import { isPodActive, isPodReady } from '#pods';
import { type Address } from '../addresses';
import { formatRef, refOf } from '../problem';
import { type ClusterView, formatLabels, nameOf, namespaceOf } from '../cluster-view';
import { type Context, type Finding, finding, quote } from '../finding';
import { type ConnectionAttempt } from '../inspections';
import { hasStarted, inspectSockets } from '../observations';
import { blockingPolicies, compareRules, type Connection, type Direction, likeliestCulprit, peerOf } from '../policies';
import { findServicePort, hasNoClusterIp, type ServicePort, targetPortIn } from '../ports';
import { type Of } from '../snapshot';
import { byAge, isBatch, type Workload } from '../workloads';
import { type ContainerInPod, containersInPod } from './container-in-pod';

/** Each inspection runs a command in a pod, and most pods are not blocked. */
const mostInspectedClients = 10;
/** A server that works answers before the SYN has been repeated this often, which takes at least 3 s. */
const retransmissionsOfHang = 3;

export function blockedFinding(
  view: ClusterView,
  direction: Direction,
  connection: Connection,
  from: Workload,
  to: Workload,
): Finding | undefined {
  const policies = blockingPolicies(view, direction, connection);
  const policy = likeliestCulprit(policies, direction);
  if (policy === undefined) return undefined;
  const params = { from: formatRef(from.ref), to: formatRef(to.ref), port: connection.port ?? '*' };
  return finding(direction === 'Egress' ? 'egress-blocked' : 'ingress-blocked', refOf(policy), params, {
    field: ['spec', direction.toLowerCase()],
    evidence: quote(
      'spec',
      `NetworkPolicies: ${policies.map(nameOf).join(', ')}`,
      ...compareRules(policy, direction, connection),
    ),
    affected: [from.ref, to.ref],
    // A misspelled selector or blocked DNS in the same policy is the more precise cause.
    symptomOf: refOf(policy),
  });
}

function blockedAtEitherEnd(
  view: ClusterView,
  connection: Connection,
  from: Workload,
  to: Workload,
): Finding | undefined {
  return blockedFinding(view, 'Egress', connection, from, to) ?? blockedFinding(view, 'Ingress', connection, from, to);
}

/** The policy that keeps a client from the pods of a Service. Without `wanted`, all ports of the Service must be blocked. */
export function blockedAtService(
  { view, workloads }: Context,
  client: Workload,
  service: Of<'Service'>,
  wanted?: number,
): Finding | undefined {
  const namespace = namespaceOf(service);
  const { selector = {}, ports = [] } = service.spec ?? {};
  const hasPolicies = [namespace, client.namespace].some((each) => view.within('NetworkPolicy', each).length > 0);
  if (!hasPolicies || Object.keys(selector).length === 0) return undefined;
  if (!view.knows('Pod', namespace)) view.snapshot.wantPods?.({ namespace, labelSelector: formatLabels(selector) });
  const [server] = workloads.selectedBy(namespace, selector);
  if (server === undefined || server === client) return undefined;
  const ends = { from: peerOf(client), to: peerOf(server) };
  const through = (port: ServicePort): Connection => ({
    ...ends,
    port: targetPortIn(server.spec, port),
    protocol: port.protocol ?? 'TCP',
  });
  const listed = wanted === undefined ? ports : [findServicePort(service, wanted) ?? []].flat();
  // The pods of a headless Service can be reached on ports that it does not list.
  const direct = hasNoClusterIp(service) ? [{ ...ends, port: wanted, protocol: 'TCP' }] : [];
  const connections = listed.length > 0 ? listed.map(through) : direct;
  const blocked = connections.map((connection) => blockedAtEitherEnd(view, connection, client, server));
  return blocked.every(Boolean) ? blocked[0] : undefined;
}

/** The policy that keeps a client from the IP address of a Service or a pod. */
export function blockedAtAddress(context: Context, client: Workload, { host, port }: Address): Finding | undefined {
  const { view, workloads } = context;
  if (!isValid(host) || view.all('NetworkPolicy').length === 0) return undefined;
  const service = view.all('Service').find(({ spec }) => (spec?.clusterIPs ?? [spec?.clusterIP]).includes(host));
  if (service !== undefined) return blockedAtService(context, client, service, port);
  const pod = view.all('Pod').find((each) => isPodActive(each) && !each.spec?.hostNetwork && hasAddress(each, host));
  const isPublic = parse(host).range() === 'unicast';
  if (pod === undefined && !isPublic && !view.knows('Pod'))
    view.snapshot.wantPods?.({ fieldSelector: `status.podIP=${host}` });
  const server = pod && workloads.of(refOf(pod));
  if (server === undefined || server === client) return undefined;
  const connection = { from: peerOf(client), to: peerOf(server, pod), port, protocol: 'TCP' };
  return blockedAtEitherEnd(view, connection, client, server);
}

function hasAddress({ status }: Of<'Pod'>, address: string): boolean {
  return status?.podIP === address || status?.podIPs?.some(({ ip }) => ip === address) === true;
}

/** A pod that has yet to finish or to become ready. A connection that hangs stops all of its work. */
function isWaiting({ workload, pod }: ContainerInPod): boolean {
  return isBatch(workload) || (pod.spec?.restartPolicy ?? 'Always') !== 'Always' || !isPodReady(pod);
}

/** A running container of the newest pod of each workload. Waiting pods come first, and then new ones. */
function inspectedClients({ view, workloads }: Context): ContainerInPod[] {
  const hasPolicies = view.all('NetworkPolicy').length > 0;
  return workloads.all
    .filter(({ namespace, spec }) => view.knows('Pod', namespace) && !spec.hostNetwork)
    .flatMap((workload) => {
      const pods = workload.pods.filter(isPodActive).sort(byAge).slice(-1);
      return pods.flatMap((pod) => containersInPod(workload, pod)).find((each) => hasStarted(view, each)) ?? [];
    })
    .filter((client) => hasPolicies || isWaiting(client))
    .sort((a, b) => Number(isWaiting(b)) - Number(isWaiting(a)) || byAge(b.pod, a.pod))
    .slice(0, mostInspectedClients);
}

/**
 * A NetworkPolicy drops packets, so its victim hangs and often logs nothing. Its address may also be in a Secret. The sockets of the pod
 * still show where it tries to connect.
 */
export function* hangingConnectionFindings(context: Context): Iterable<Finding> {
  for (const client of inspectedClients(context)) {
    const attempts = inspectSockets(context.view, client)?.connectionAttempts ?? [];
    const findings = attempts.flatMap((attempt) => attemptFinding(context, client, attempt) ?? []);
    // A client with many servers may hang on all of them for one reason.
    const found = findings.find(({ id }) => id !== 'connection-hangs') ?? findings[0];
    if (found !== undefined) yield found;
  }
}

function attemptFinding(context: Context, client: ContainerInPod, attempt: ConnectionAttempt): Finding | undefined {
  const { workload, pod, container } = client;
  const address = `${attempt.host.includes(':') ? `[${attempt.host}]` : attempt.host}:${attempt.port}`;
  const evidence = quote('status', `pod ${nameOf(pod)} has sent a SYN to ${address}, and has got no answer`);
  const blocked = blockedAtAddress(context, workload, attempt);
  if (blocked !== undefined) {
    return {
      ...blocked,
      severity: isWaiting(client) ? 'critical' : 'warning',
      evidence: [...(blocked.evidence ?? []), ...evidence],
      affected: [...(blocked.affected ?? []), refOf(pod)],
    };
  }
  if (!isWaiting(client) || attempt.retransmissions < retransmissionsOfHang) return undefined;
  return finding(
    'connection-hangs',
    workload.ref,
    { container: container.name, address },
    { severity: 'warning', evidence, affected: [refOf(pod)] },
  );
}
