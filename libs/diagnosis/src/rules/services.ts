import { controllerOf, type Labels } from '#machinery';
import { formatRef, refOf } from '../problem';
import { type ClusterView, formatLabels, maximumHintCandidates, nameOf, namespaceOf } from '../cluster-view';
import { isStoppedService } from '../compose-services';
import { type Context, type Finding, finding, problem, quote, type RuleResult } from '../finding';
import { likelyName, nearName, nearSelector } from '../near-names';
import { endpointOf, listensOn, socketsOf } from '../observations';
import {
  configuredPorts,
  declaredPorts,
  hasNoClusterIp,
  mentionsPort,
  type ServicePort,
  targetPortIn,
  webPorts,
} from '../ports';
import { type Of } from '../snapshot';
import { hasLabels, isBatch, type Workload } from '../workloads';
import { wrongSelectorFinding } from '../wrong-selector';
import { accountsWith } from './rbac';

/** Clouds need a few minutes for a load balancer. */
const loadBalancerSeconds = 300;
/** `nestor compose up` creates all Services at once, and each workload only when its dependencies run. It waits this long for them. */
const composeUpSeconds = 600;

/** Undefined if EndpointSlices cannot be read, or if the Service needs none. */
export function hasReadyEndpoints(view: ClusterView, service: Of<'Service'>): boolean | undefined {
  const namespace = namespaceOf(service);
  if (!view.knows('EndpointSlice', namespace) || service.spec?.type === 'ExternalName') return undefined;
  return view
    .endpointSlicesOf(service)
    .some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false));
}

/** Whether the Service has no endpoints because its workloads are scaled to zero, or because it has no selector. */
export function staysEmpty({ view, workloads }: Context, service: Of<'Service'>): boolean {
  const { selector = {} } = service.spec ?? {};
  const servers = workloads.selectedBy(namespaceOf(service), selector);
  const isScaledToZero = servers.length > 0 && servers.every(({ wantsPods }) => !wantsPods);
  return (isScaledToZero || Object.keys(selector).length === 0) && hasReadyEndpoints(view, service) === false;
}

/** For a Service that stays empty. If that is because a Compose service is stopped, the finding is a symptom. */
export function emptyServiceFinding({ workloads }: Context, service: Of<'Service'>): Finding {
  const stopped = workloads.selectedBy(namespaceOf(service), service.spec?.selector).find(isStoppedService);
  return finding('service-without-endpoints', refOf(service), {}, { symptomOf: stopped?.ref });
}

export function* serviceFindings(context: Context): Iterable<Finding> {
  for (const service of context.view.live('Service')) {
    for (const found of serviceProblems(context, service)) yield { ...found, object: refOf(service) };
  }
  for (const pod of context.view.live('Pod'))
    for (const found of machinePorts(context.view, pod, () => true)) yield { ...found, object: refOf(pod) };
}

/** Nodes repeat the event every five minutes while the conflict lasts. */
function* machinePorts(
  view: ClusterView,
  object: Of<'Pod' | 'Service'>,
  asksFor: (port: number) => boolean,
): Iterable<RuleResult> {
  for (const { message = '', lastTimestamp } of view.eventsOf(object, 'MachinePortInUse')) {
    const port = Number(/\d+/.exec(message)?.[0]);
    if (asksFor(port) && !view.isOlderThan(lastTimestamp, 360))
      yield problem('machine-port-in-use', { port }, { evidence: quote('event', message) });
  }
}

function* serviceProblems(context: Context, service: Of<'Service'>): Iterable<RuleResult> {
  const { selector = {}, type, ports = [] } = service.spec ?? {};
  if (type === 'LoadBalancer' && !service.status?.loadBalancer?.ingress?.length)
    yield* pendingAddress(context.view, service);
  if (type !== 'ClusterIP' || service.spec?.externalIPs?.length)
    yield* machinePorts(context.view, service, (port) => ports.some((one) => [one.port, one.nodePort].includes(port)));
  if (type === 'ExternalName' || Object.keys(selector).length === 0) return;
  const servers = context.workloads.selectedBy(namespaceOf(service), selector);
  if (servers.length === 0) {
    yield* unmatchedSelector(context, service, selector);
    return;
  }
  if (hasNoClusterIp(service)) return;
  yield* mixedReleases(context.view, service, servers);
  for (const [index, port] of ports.entries()) {
    const found = portProblem(context, service, port, servers);
    if (found !== undefined)
      yield wrongSelectorFinding(context, service) ?? { field: ['spec', 'ports', index, 'targetPort'], ...found };
  }
}

/** Finds Helm releases whose Services have the same selector. A single Service for two releases is taken for a canary. */
function* mixedReleases(view: ClusterView, service: Of<'Service'>, servers: readonly Workload[]): Iterable<RuleResult> {
  const releases = [...new Set(servers.flatMap(({ labels }) => labels['app.kubernetes.io/instance'] ?? []))];
  if (releases.length < 2) return;
  const selector = formatLabels(service.spec?.selector ?? {});
  const twins = view
    .within('Service', namespaceOf(service))
    .filter((other) => !hasNoClusterIp(other) && formatLabels(other.spec?.selector ?? {}) === selector);
  if (twins.length > 1 && releases.every((release) => twins.some((twin) => nameOf(twin).includes(release))))
    yield problem(
      'service-mixes-releases',
      { names: releases.join(', ') },
      { severity: 'warning', field: ['spec', 'selector'] },
    );
}

function* pendingAddress(view: ClusterView, service: Of<'Service'>): Iterable<RuleResult> {
  const [failure] = view.eventsOf(service, 'SyncLoadBalancerFailed', 'AllocationFailed');
  if (failure === undefined && !view.isOlderThan(service.metadata?.creationTimestamp, loadBalancerSeconds)) return;
  yield problem(
    'load-balancer-pending',
    {},
    { severity: 'warning', field: ['spec', 'type'], evidence: quote('event', failure?.message) },
  );
}

function* unmatchedSelector(
  { view, workloads }: Context,
  service: Of<'Service'>,
  selector: Labels,
): Iterable<RuleResult> {
  const namespace = namespaceOf(service);
  if (!view.knows('Pod', namespace)) return;
  const { labels: ownLabels = {}, creationTimestamp } = service.metadata ?? {};
  // `nestor compose up` gives a Service its selector as labels, too.
  const isAsComposed = 'compose.nestor.dev/project' in selector && hasLabels(ownLabels, selector);
  const isDeploying = isAsComposed && !view.isOlderThan(creationTimestamp, composeUpSeconds);
  if (isDeploying && !view.snapshot.isSimulated) return;
  // An operator that owns both the Service and the pods moves labels between them, as in the failover of a database.
  const owner = controllerOf(service);
  const operated = owner && workloads.of({ kind: owner.kind, namespace, name: owner.name });
  if (operated?.controllers.length === 0) {
    const params = { owner: formatRef(operated.ref), selector: formatLabels(selector) };
    yield problem('operator-service-empty', params, { symptomOf: operated.ref });
    return;
  }
  const neighbours = workloads.hintCandidates(namespace);
  const labelSets = neighbours.map(({ labels }) => labels);
  const misspelled = nearSelector(selector, labelSets);
  // Monitoring charts ship headless Services for components that a cluster may run outside of pods.
  if (misspelled === undefined && hasNoClusterIp(service) && namespace === 'kube-system') return;
  const closest =
    closestWorkload(neighbours, selector, nameOf(service)) ??
    workloads.all.slice(0, maximumHintCandidates).find(({ labels }) => hasLabels(labels, selector));
  const evidence = quote(
    'spec',
    closest && `${closest.namespace}/${formatRef(closest.ref)}: ${formatLabels(closest.labels)}`,
  );
  const suggestion = misspelled ?? nearSelector(selector, labelSets, likelyName);
  // A simulated pod cannot label itself. A real one that has not done so leaves the Service without endpoints.
  if (view.snapshot.isSimulated && neighbours.some((workload) => mayLabelItself(view, workload, selector))) return;
  const details = { field: ['spec', 'selector'], suggestion, evidence };
  yield problem('selector-matches-nothing', { selector: formatLabels(selector), namespace }, details);
}

/** The leaders of Vault and Patroni add a label to their own pod, which a Service selects. */
function mayLabelItself(view: ClusterView, { namespace, labels, spec }: Workload, selector: Labels): boolean {
  const podEditors = ['patch', 'update'].flatMap((verb) => accountsWith(view, namespace, verb, 'pods'));
  const keys = Object.keys(selector);
  const unused = Object.keys(labels).filter((key) => !keys.includes(key));
  return (
    keys.some((key) => key in labels) &&
    keys.every((key) => (key in labels ? labels[key] === selector[key] : nearName(key, unused) === undefined)) &&
    podEditors.includes(spec.serviceAccountName ?? 'default')
  );
}

function closestWorkload(workloads: readonly Workload[], selector: Labels, name: string): Workload | undefined {
  const score = ({ labels, ref }: Workload): number =>
    Object.entries(selector).filter(([key, value]) => labels[key] === value).length + Number(ref.name === name);
  return workloads.filter(score).sort((a, b) => score(b) - score(a))[0];
}

function portProblem(
  context: Context,
  service: Of<'Service'>,
  port: ServicePort,
  servers: readonly Workload[],
): RuleResult | undefined {
  const { view } = context;
  const { targetPort = port.port, protocol = 'TCP' } = port;
  const affected = servers.map(({ ref }) => ref);
  // A mutating webhook may add containers and ports that the template lacks.
  const declared = servers.flatMap(({ spec, pods }) => [spec, pods[0]?.spec ?? spec].flatMap(declaredPorts));
  const protocols = declared
    .filter(({ name, containerPort }) => containerPort === targetPort || name === targetPort)
    .map((each) => each.protocol ?? 'TCP');
  const hasTwin = service.spec?.ports?.some((other) => other !== port && other.port === port.port);
  if (protocols.length > 0 && !protocols.includes(protocol) && !hasTwin && !isServed(context, service, port)) {
    // A port that is named by its number works if only the declaration is wrong, which takes an inspection to find out.
    const mayWork =
      typeof targetPort === 'number' && !view.snapshot.isSimulated && !isInspected(context, service, port);
    return problem(
      'service-protocol-mismatch',
      { protocol, port: targetPort, declared: protocols[0] ?? '' },
      { affected, severity: mayWork ? 'warning' : 'critical' },
    );
  }
  if (typeof targetPort === 'string') {
    const names = [...new Set(declared.flatMap(({ name }) => name ?? []))];
    if (names.includes(targetPort)) return undefined;
    const suggestion = likelyName(targetPort, names) ?? (names.length === 1 ? names[0] : undefined);
    const severity = service.spec?.ports?.some((other) =>
      declared.some((each) => [each.name, each.containerPort].includes(other.targetPort)),
    )
      ? 'warning'
      : 'critical';
    return problem('target-port-name-unknown', { port: targetPort }, { suggestion, severity, affected });
  }
  const strangers = servers.filter((server) => !isBatch(server) && listensElsewhere(view, server, service, targetPort));
  const [stranger] = strangers;
  if (stranger === undefined) return undefined;
  if (strangers.length < servers.length) {
    return problem(
      'service-selects-other-pods',
      { workload: formatRef(stranger.ref), port: targetPort },
      { severity: 'warning', field: ['spec', 'selector'] },
    );
  }
  return problem('target-port-mismatch', { port: targetPort, declared: knownPorts(stranger).join(', ') }, { affected });
}

/** The declared protocol of a port matters only if the Service refers to the port by name. Otherwise the sockets decide. */
function isServed(context: Context, service: Of<'Service'>, port: ServicePort): boolean {
  const endpoint = typeof port.targetPort === 'string' ? undefined : endpointOf(context, service, port);
  return endpoint !== undefined && listensOn(context.view, endpoint, endpoint.port, endpoint.protocol);
}

function isInspected(context: Context, service: Of<'Service'>, port: ServicePort): boolean {
  const endpoint = endpointOf(context, service, port);
  return endpoint !== undefined && socketsOf(context.view, endpoint, endpoint.protocol) !== undefined;
}

/** The ports that the containers declare. If they declare none, the ports in their commands and web probes. */
function knownPorts({ spec }: Workload): number[] {
  const declared = declaredPorts(spec).map(({ containerPort }) => containerPort);
  if (declared.length > 0) return declared;
  const probed = spec.containers.flatMap(({ readinessProbe, livenessProbe }) =>
    [readinessProbe, livenessProbe].map((probe) => Number((probe?.httpGet ?? probe?.tcpSocket)?.port)),
  );
  return [...new Set([...spec.containers.flatMap(configuredPorts), ...probed.filter((port) => webPorts.has(port))])];
}

/** Declaring ports is optional, so this needs a port that the Service leaves unused, and no sign of the port that it targets. */
function listensElsewhere(view: ClusterView, server: Workload, service: Of<'Service'>, port: number): boolean {
  const { spec, pods, namespace } = server;
  const known = knownPorts(server);
  if (known.includes(port)) return false;
  const targeted = (service.spec?.ports ?? []).map((each) => targetPortIn(spec, each));
  if (known.every((each) => targeted.includes(each))) return false;
  const configMaps = [
    ...(spec.volumes ?? []).map(({ configMap }) => configMap),
    ...spec.containers.flatMap(({ envFrom = [] }) => envFrom.map(({ configMapRef }) => configMapRef)),
  ];
  const settings = configMaps.map((reference) => view.find('ConfigMap', namespace, reference?.name ?? '')?.data);
  const containers = (pods[0]?.spec ?? spec).containers.map(
    ({ image: _image, resources: _resources, ...rest }) => rest,
  );
  return !mentionsPort([containers, settings], port);
}
