import { IPv4 } from 'ipaddr.js';
import { isPodReady } from '#pods';
import { type Address, configuredAddresses, mentionedAddresses, serviceAt, serviceNamed } from '../addresses';
import { refOf } from '../problem';
import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { type Context, finding, type Finding, problem, quote, type RuleResult } from '../finding';
import { likelyName, nearName } from '../near-names';
import { type NetworkFailure, networkFailureIn } from '../network-failures';
import { closedPortFinding, endpointOf } from '../observations';
import { isInBlock, peerOf } from '../policies';
import {
  declaredPorts,
  findServicePort,
  formatServicePorts,
  hasNoClusterIp,
  type ServicePort,
  targetPortIn,
} from '../ports';
import { type Of } from '../snapshot';
import { containersOf, hasLabels, type Spec, type Workload } from '../workloads';
import { blockedAtAddress, blockedAtService } from './blocked-connections';
import { type ContainerInPod } from './container-in-pod';
import { decisiveLine } from './log-lines';
import { dnsBlockedFinding, hasDnsOnNodes } from './network-policies';
import { emptyServiceFinding, hasReadyEndpoints, staysEmpty } from './services';

/** A problem of a client. If it has an `object`, the mistake is there and not in the client. */
type ClientProblem = RuleResult & Partial<Finding>;

export function usesNodeDns({ dnsPolicy = 'ClusterFirst', hostNetwork }: Spec): boolean {
  return dnsPolicy === 'Default' || (dnsPolicy === 'ClusterFirst' && hostNetwork === true);
}

export function portMissing(service: Of<'Service'>, port: string | number): RuleResult {
  return problem('service-port-missing', { name: nameOf(service), port, ports: formatServicePorts(service) });
}

function serversOf({ workloads }: Context, service: Of<'Service'>): Workload[] {
  return workloads.selectedBy(namespaceOf(service), service.spec?.selector);
}

/** What keeps a workload from reaching an existing Service, apart from the pods of the Service. */
function obstacleTo(
  context: Context,
  client: Workload,
  service: Of<'Service'>,
  wanted?: number,
): ClientProblem | undefined {
  if (usesNodeDns(client.spec)) return problem('dns-policy-wrong', {}, { field: ['dnsPolicy'] });
  const port = usedPort(service, wanted);
  if (port === undefined && wanted !== undefined && !hasNoClusterIp(service)) return portMissing(service, wanted);
  const [server] = serversOf(context, service);
  if (server === client) return undefined;
  const podPort = server && port && targetPortIn(server.spec, port);
  const isUnmapped = service.spec?.clusterIP === 'None' && wanted === port?.port && wanted !== podPort;
  if (isUnmapped && wanted !== undefined && podPort !== undefined)
    return problem('headless-port-unmapped', { name: nameOf(service), port: wanted, target: podPort });
  return blockedAtService(context, client, service, wanted);
}

/** The port of a Service that an address means. An address without a port means the only one. */
function usedPort(service: Of<'Service'>, wanted: number | undefined): ServicePort | undefined {
  if (wanted !== undefined) return findServicePort(service, wanted);
  const [first, ...others] = service.spec?.ports ?? [];
  return others.length === 0 ? first : undefined;
}

/** A Service with a similar name, or the full name of the only Service with that name in another namespace. */
function otherHost(view: ClusterView, namespace: string, name: string, correct = nearName): string | undefined {
  const namesakes = view.named('Service', name);
  const elsewhere = namesakes.length === 1 ? namesakes[0] : undefined;
  return correct(name, view.names('Service', namespace)) ?? (elsewhere && `${name}.${namespaceOf(elsewhere)}`);
}

/**
 * Mistakes in the addresses that a template names. A container may never use an address, so these are warnings, and an unknown host
 * counts only if a Service comes close. Fields are relative to the pod spec.
 */
export function* configuredDependencyProblems(context: Context, workload: Workload): Iterable<ClientProblem> {
  const { view } = context;
  for (const { container, field } of containersOf(workload.spec)) {
    for (const address of configuredAddresses(view, { workload, container })) {
      const target = serviceNamed(view, workload.namespace, address.host);
      if (target === undefined) continue;
      const details = {
        severity: 'warning',
        field: [...field, ...address.field],
        evidence: quote('spec', formatAddress(address)),
      } as const;
      const service = view.find('Service', target.namespace, target.name);
      // The address of a workload's own Service often stands next to the port on which it listens.
      if (service && serversOf(context, service).includes(workload)) continue;
      const obstacle = service && obstacleTo(context, workload, service, address.port);
      // The services of a Compose project often share an env file, also those that its networks keep apart on purpose.
      const mayBeIntended =
        obstacle?.object?.kind === 'NetworkPolicy' &&
        target.namespace === workload.namespace &&
        !(service && usedPort(service, address.port));
      if (obstacle !== undefined && !mayBeIntended) yield { ...details, ...obstacle };
      const suggestion = view.isMissing('Service', target.namespace, target.name)
        ? otherHost(view, target.namespace, target.name)
        : undefined;
      if (suggestion !== undefined)
        yield problem('host-unknown', { container: container.name, host: address.host }, { ...details, suggestion });
    }
  }
}

function formatAddress({ host, port }: Address): string {
  return port === undefined ? host : `${host}:${port}`;
}

function localhostProblem({ view }: Context, subject: ContainerInPod, address: Address): RuleResult | undefined {
  const { workload, container, status } = subject;
  const { spec, namespace } = workload;
  const isOwnPort = declaredPorts(spec).some(({ containerPort }) => containerPort === address.port);
  if (isOwnPort || spec.containers.length > 1 || spec.hostNetwork) return undefined;
  const offering = view.within('Service', namespace).find((service) => findServicePort(service, address.port ?? 0));
  const hasFailed = status.restartCount > 0 || Boolean(status.state?.terminated?.exitCode);
  if (!hasFailed && (offering === undefined || hasLabels(workload.labels, offering.spec?.selector ?? {})))
    return undefined;
  const params = { container: container.name, address: formatAddress(address) };
  return problem('connects-to-localhost', params, { suggestion: offering && nameOf(offering) });
}

/** `db-0.db` resolves only if `db` is headless, and is the subdomain of the pod. */
function podNameProblem(view: ClusterView, home: string, host: string): RuleResult | undefined {
  const [, name = '', subdomain = '', namespace = home] = /^([^.]+-\d+)\.([^.]+)(?:\.([^.]+))?/.exec(host) ?? [];
  const pod = view.find('Pod', namespace, name);
  if (pod === undefined || !view.knows('Service', namespace)) return undefined;
  const clusterIp = view.find('Service', namespace, subdomain)?.spec?.clusterIP;
  if (clusterIp === 'None' && pod.spec?.subdomain === subdomain) return undefined;
  const evidence = quote(
    'spec',
    `serviceName of pod ${name}: ${pod.spec?.subdomain ?? 'none'}`,
    clusterIp ? `clusterIP of Service ${subdomain}: ${clusterIp}` : `Service ${subdomain} does not exist`,
  );
  return problem('pod-name-unresolved', { host, service: subdomain }, { evidence });
}

/** Pods that become ready only after they have found each other, through a Service that publishes only ready pods. */
function unpublishedPeersFinding(
  context: Context,
  { workload, container }: ContainerInPod,
  host: string,
): Finding | undefined {
  const service = serviceAt(context.view, workload.namespace, host.replace(/^[^.]+-\d+\./, ''));
  if (service?.spec?.clusterIP !== 'None' || service.spec.publishNotReadyAddresses) return undefined;
  const waitsForProbe =
    (container.readinessProbe ?? container.startupProbe) !== undefined && !workload.pods.some(isPodReady);
  if (!waitsForProbe || !serversOf(context, service).includes(workload)) return undefined;
  const details = { field: ['spec', 'publishNotReadyAddresses'], evidence: quote('spec', `the pods use ${host}`) };
  return finding('peers-unpublished', refOf(service), {}, details);
}

/** A name that does not resolve, and has not the form of a Service's name. It may be one with a wrong namespace or domain. */
function unresolvedProblem(view: ClusterView, container: string, host: string): RuleResult {
  const [first = '', ...rest] = host.split('.');
  const isMeantForCluster = rest.length === 1 || rest.some((label) => /^(svc|cluster|local)$/.test(label));
  const [meant] = isMeantForCluster ? view.named('Service', first) : [];
  if (meant === undefined) return problem('host-unresolved', { container, host });
  return problem('host-unknown', { container, host }, { suggestion: `${first}.${namespaceOf(meant)}` });
}

/** Why a container does not reach an address. If the cause may be behind a Service, this is `symptom` with `symptomOf`. */
function addressProblem(
  context: Context,
  subject: ContainerInPod,
  { host: ownHost, port }: Address,
  symptom: RuleResult,
): ClientProblem | undefined {
  const { view } = context;
  const { workload, container } = subject;
  if (isLocalhost(ownHost)) return localhostProblem(context, subject, { host: ownHost, port });
  const alias = serviceNamed(view, workload.namespace, ownHost);
  const host = (alias && view.find('Service', alias.namespace, alias.name)?.spec?.externalName) ?? ownHost;
  const ofPodName = podNameProblem(view, workload.namespace, host) ?? unpublishedPeersFinding(context, subject, host);
  if (ofPodName !== undefined) return ofPodName;
  const target = serviceNamed(view, workload.namespace, host);
  if (target !== undefined && view.isMissing('Service', target.namespace, target.name)) {
    const suggestion = otherHost(view, target.namespace, target.name, likelyName);
    return problem('host-unknown', { container: container.name, host }, { suggestion });
  }
  const service = serviceAt(view, workload.namespace, host);
  if (service === undefined) return blockedAtAddress(context, workload, { host, port });
  if (staysEmpty(context, service)) return emptyServiceFinding(context, service);
  const used = usedPort(service, port);
  const endpoint = used && endpointOf(context, service, used);
  return (
    obstacleTo(context, workload, service, port) ??
    (endpoint && closedPortFinding(context, endpoint)) ?? { ...symptom, symptomOf: refOf(service) }
  );
}

function isLocalhost(host: string): boolean {
  return ['localhost', '127.0.0.1', '::1'].includes(host);
}

function isVacantPodAddress(view: ClusterView, host: string): boolean {
  if (!IPv4.isValidFourPartDecimal(host) || !view.knows('Pod')) return false;
  const isForPods = view.all('Node').some(({ spec }) => spec?.podCIDR !== undefined && isInBlock(host, spec.podCIDR));
  return isForPods && !view.all('Pod').some(({ status }) => status?.podIP === host);
}

/** What remains to be said about a failure that the cluster does not explain. */
function unexplained(view: ClusterView, container: string, failure: NetworkFailure, symptom: RuleResult): RuleResult {
  const { address, isLookup } = failure;
  if (address === undefined || isLocalhost(address.host)) return symptom;
  if (isLookup) return unresolvedProblem(view, container, address.host);
  return problem(isVacantPodAddress(view, address.host) ? 'pod-address-stale' : 'connection-fails', {
    container,
    address: formatAddress(address),
  });
}

/** Of several configured addresses: a definite mistake, or else the Service that is most likely the cause. */
function likeliest(
  view: ClusterView,
  problems: readonly ClientProblem[],
  symptom: RuleResult,
): ClientProblem | undefined {
  const isDown = ({ symptomOf }: RuleResult): boolean => {
    const service = symptomOf && view.find('Service', symptomOf.namespace ?? '', symptomOf.name);
    return service !== undefined && hasReadyEndpoints(view, service) === false;
  };
  return problems.find(({ id }) => id !== symptom.id) ?? problems.find(isDown) ?? problems[0];
}

/**
 * Follows a failure to resolve or reach a host in a container's log to its cause. If the log names no host or no error at all, the
 * configured addresses are suspected. Returns `symptom` if nothing more is known.
 */
export function loggedDependencyProblem(
  context: Context,
  subject: ContainerInPod,
  lines: readonly string[],
  symptom: RuleResult,
): ClientProblem {
  const { view } = context;
  const { workload, container, pod } = subject;
  const failure = networkFailureIn(lines);
  const isSilent = view.hasLog(pod, container.name) && decisiveLine(lines) === undefined;
  if (failure === undefined && !isSilent) return symptom;
  const suspects = [...configuredAddresses(view, subject), ...mentionedAddresses(view, subject, lines)].filter(
    ({ host }) => failure !== undefined || !isLocalhost(host),
  );
  if (failure === undefined && suspects.length === 0) return symptom;
  const blocked = hasDnsOnNodes(view) ? undefined : dnsBlockedFinding(context, peerOf(workload, pod));
  // The rules for policies skip a workload that has ended, such as a failed Job, so its cause is reported here.
  if (blocked !== undefined) return workload.wantsPods ? { ...symptom, symptomOf: blocked.object } : blocked;
  if (failure?.address === undefined) {
    const problems = suspects.flatMap((address) => addressProblem(context, subject, address, symptom) ?? []);
    return likeliest(view, problems, symptom) ?? symptom;
  }
  const general = unexplained(view, container.name, failure, symptom);
  return addressProblem(context, subject, failure.address, general) ?? general;
}
