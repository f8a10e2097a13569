import { backendsOf } from '../backends';
import { type ClusterView, timeOfEvent } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { type ListeningSocket } from '../inspections';
import { listenersOf, loopbackEvidence } from '../listening';
import { likelyName } from '../near-names';
import { type Exchange, exchangeWith, listensOn, socketEvidence, socketsOf } from '../observations';
import { configuredPorts, mentionsPort, webPorts } from '../ports';
import { mountedFiles, variablesOf } from '../settings';
import { type Container, containersOf, type Workload } from '../workloads';
import { containerEvents, type ContainerInPod, logParams } from './container-in-pod';

const probeNames = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const;
type ProbeName = (typeof probeNames)[number];
type Probe = NonNullable<Container[ProbeName]>;

/** After these, waiting longer does not help. */
const certainMistakes = new Set([
  'probe-wrong-path',
  'probe-wrong-scheme',
  'probe-host-rejected',
  'probe-unauthenticated',
  'probe-command-missing',
  'listens-on-localhost',
]);

/** An application server may respond with 404 for this long while it deploys. */
const deploySeconds = 60;

/** How long a probe lets a container start. */
function budgetSeconds({ initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 }: Probe): number {
  return initialDelaySeconds + periodSeconds * failureThreshold;
}

function portOf(probe: Probe): { port?: string | number; field: string[] } {
  const handler = (['httpGet', 'tcpSocket', 'grpc'] as const).find((name) => probe[name] !== undefined);
  return handler === undefined ? { field: [] } : { port: probe[handler]?.port, field: [handler, 'port'] };
}

function listeningPorts(container: Container): number[] {
  const configured = configuredPorts(container);
  return configured.length > 0 ? configured : (container.ports ?? []).map(({ containerPort }) => containerPort);
}

/** Mistakes that the template shows. Fields are relative to the pod spec. */
export function* probeMistakes(view: ClusterView, { spec }: Workload): Iterable<RuleResult> {
  for (const { container, field: base } of containersOf(spec)) {
    const names = (container.ports ?? []).flatMap(({ name }) => name ?? []);
    const declared = listeningPorts(container);
    for (const probe of probeNames) {
      const { port, field: portField } = portOf(container[probe] ?? {});
      const field = [...base, probe, ...portField];
      if (port === undefined) continue;
      const params = { probe, container: container.name, port };
      if (typeof port === 'string' && !names.includes(port) && !/^\d+$/.test(port)) {
        yield problem('probe-port-name-unknown', params, { field, suggestion: likelyName(port, names) });
        break;
      }
      // Health ports are often undeclared. Where no probe runs, only a mix-up of the usual web ports counts.
      const isMixUp =
        typeof port === 'number' &&
        declared.length === 1 &&
        declared[0] !== port &&
        [port, ...declared].every((each) => webPorts.has(each));
      if (
        view.snapshot.isSimulated &&
        isMixUp &&
        !mentionsPort([container.command, container.args, container.env], port)
      ) {
        yield problem('probe-wrong-port', { ...params, declared: declared.join(', ') }, { field, severity: 'warning' });
        break;
      }
    }
  }
}

function portNumberOf(container: Container, name: ProbeName): number | undefined {
  const { port } = portOf(container[name] ?? {});
  return (
    container.ports?.find((each) => port !== undefined && each.name === port)?.containerPort ??
    (Number(port) || undefined)
  );
}

/** The names for which a web server is probably configured. */
function likelyHosts(view: ClusterView, subject: ContainerInPod): string[] {
  const routed = view
    .within('Ingress', subject.workload.namespace)
    .flatMap(backendsOf)
    .flatMap(({ hosts }) => hosts);
  const allowed = variablesOf(view, subject).filter(({ name }) => /(ALLOWED|TRUSTED)_(HOST|DOMAIN)/.test(name));
  const served = mountedFiles(view, subject).flatMap(({ value }) => [...value.matchAll(/server_name\s+([\w.-]{2,})/g)]);
  const hosts = [
    ...allowed.map(({ value = '' }) => /[\w.-]+/.exec(value)?.[0]),
    ...served.map(([, host]) => host),
    ...routed,
  ];
  return hosts.flatMap((host) => host ?? []).slice(0, 2);
}

/** Sends the request of an HTTP probe again, since its event has only the status. */
function repeatProbe(view: ClusterView, subject: ContainerInPod, name: ProbeName): Exchange | undefined {
  const { httpGet } = subject.container[name] ?? {};
  const port = portNumberOf(subject.container, name);
  if (httpGet === undefined || httpGet.host || port === undefined) return undefined;
  const own = Object.fromEntries(
    (httpGet.httpHeaders ?? []).map((header) => [header.name.toLowerCase(), header.value]),
  );
  const headers = { host: `${subject.pod.status?.podIP}:${port}`, ...own };
  const request = { port, isTls: httpGet.scheme === 'HTTPS', path: (httpGet.path ?? '').replace(/^\/?/, '/'), headers };
  return exchangeWith(view, subject, request, likelyHosts(view, subject));
}

/** What the node has reported about a failed probe, and what an inspection of the pod has added. */
interface ProbeFailure {
  readonly message: string;
  readonly exchange?: Exchange;
  readonly sockets?: readonly ListeningSocket[];
}

/** The mistake that a failed probe points to. */
function explainFailure(
  view: ClusterView,
  subject: ContainerInPod,
  name: ProbeName,
  { message, exchange, sockets }: ProbeFailure,
): RuleResult | undefined {
  const { container } = subject;
  const probe = container[name] ?? {};
  const params = { probe: name, container: container.name };
  const at = (...field: string[]) => ({ field: [...subject.field, name, ...field] });
  if (exchange?.remedy === 'host') return problem('probe-host-rejected', params, at('httpGet', 'httpHeaders'));
  if (exchange?.remedy === 'scheme') return problem('probe-wrong-scheme', params, at('httpGet', 'scheme'));
  if (
    probe.exec &&
    /NOAUTH|WRONGPASS|authentication (failed|required)|requires authentication|access denied|no password|unauthorized/i.test(
      message,
    )
  )
    return problem('probe-unauthenticated', params, at('exec', 'command'));
  const status = /statuscode: (40[1345])/.exec(message)?.[1];
  if (status !== undefined)
    return problem('probe-wrong-path', { ...params, path: probe.httpGet?.path ?? '/', status }, at('httpGet', 'path'));
  // A TLS server responds to plain HTTP with status 400.
  const isPlainToTls = message.includes('statuscode: 400') && /443$|https|tls/.test(String(probe.httpGet?.port));
  if (isPlainToTls || /HTTP response to HTTPS client|malformed HTTP response|wrong version number/.test(message)) {
    return problem('probe-wrong-scheme', params, at('httpGet', 'scheme'));
  }
  if (probe.exec && /executable file .*not found|exec: .*no such file|sh: .*: (command )?not found/.test(message)) {
    return problem('probe-command-missing', params, at('exec', 'command'));
  }
  if (/Client\.Timeout|deadline exceeded|timed out|i\/o timeout/.test(message)) {
    return problem('probe-times-out', { ...params, seconds: probe.timeoutSeconds ?? 1 }, at('timeoutSeconds'));
  }
  return /refused/i.test(message) ? refusalProblem(view, subject, name, sockets) : undefined;
}

/** Why nothing accepts the connections of a probe. */
function refusalProblem(
  view: ClusterView,
  subject: ContainerInPod,
  name: ProbeName,
  sockets: ProbeFailure['sockets'],
): RuleResult | undefined {
  const { container, pod } = subject;
  const { field } = portOf(container[name] ?? {});
  const port = portNumberOf(container, name);
  if (port === undefined) return undefined;
  const log = view.logOf(pod, container.name);
  const link = log.find((line) => /listen|running|serving/i.test(line) && line.includes(`localhost:${port}`));
  const evidence = link ? quote('log', link) : loopbackEvidence(view, subject, log, port);
  const onPort = sockets?.filter((each) => each.port === port);
  if (onPort?.length === 0 && listensOn(view, subject, port, 'UDP')) {
    const params = { probe: name, container: container.name, port };
    return problem('probe-wrong-protocol', params, { field: [...subject.field, name] });
  }
  if (onPort ? onPort.length > 0 && onPort.every(({ isLoopback }) => isLoopback) : evidence !== undefined)
    return problem('listens-on-localhost', { container: container.name, address: `127.0.0.1:${port}` }, { evidence });
  const listeners = listenersOf(view, subject, log);
  // The sockets may also belong to other containers of the pod, or to the node.
  const known = sockets?.length && pod.spec?.containers.length === 1 && !pod.spec.hostNetwork ? sockets : listeners;
  const actual = known.length > 0 ? [...new Set(known.map((each) => each.port))] : listeningPorts(container);
  if (actual.length === 0 || actual.includes(port)) return undefined;
  return problem(
    'probe-wrong-port',
    { probe: name, container: container.name, port, declared: actual.join(', ') },
    { field: [...subject.field, name, ...field], evidence: listeners[0]?.evidence },
  );
}

function failureOf(view: ClusterView, subject: ContainerInPod, name: ProbeName, otherwise: RuleResult): RuleResult {
  const prefix = name.replace('Probe', ' probe');
  const event = containerEvents(view, subject, 'Unhealthy').find(({ message = '' }) =>
    message.toLowerCase().startsWith(prefix),
  );
  const { message = '' } = event ?? {};
  // One replica stands for all: the one whose log was read.
  const isInspected = event !== undefined && view.hasLog(subject.pod, subject.container.name);
  const sockets = isInspected ? socketsOf(view, subject) : undefined;
  const exchange = isInspected && !/refused/i.test(message) ? repeatProbe(view, subject, name) : undefined;
  const explained = explainFailure(view, subject, name, { message, exchange, sockets }) ?? otherwise;
  return {
    field: [...subject.field, name],
    ...explained,
    evidence: [
      ...quote('event', event?.message),
      ...(explained.evidence ?? []).filter(({ source }) => source !== 'log'),
      ...(exchange?.evidence ?? []),
      ...socketEvidence(sockets),
    ],
    since: event && timeOfEvent(event),
  };
}

/** The probe for which the kubelet has killed the container since a time. */
export function killingProbeProblem(
  view: ClusterView,
  subject: ContainerInPod,
  since: string | undefined,
): RuleResult | undefined {
  const { container } = subject;
  const recent = containerEvents(view, subject, 'Killing').filter(
    (event) => !(Date.parse(timeOfEvent(event)) < Date.parse(since ?? '')),
  );
  const kind = recent.map(({ message = '' }) => /failed (liveness|startup) probe/.exec(message)?.[1]).find(Boolean);
  if (kind === undefined) return undefined;
  if (kind === 'liveness')
    return failureOf(view, subject, 'livenessProbe', problem('liveness-probe-fails', { container: container.name }));
  return failureOf(view, subject, 'startupProbe', startupProblem(container));
}

function startupProblem({ name, startupProbe = {} }: Container): RuleResult {
  return problem('startup-probe-fails', { container: name, seconds: budgetSeconds(startupProbe) });
}

/** Why a running container is not ready. Undefined while its probes give it time to start. */
export function readinessProblem(view: ClusterView, subject: ContainerInPod): RuleResult | undefined {
  const { container, status } = subject;
  if (status.started === false && view.isOlderThan(status.state?.running?.startedAt, deploySeconds)) {
    const starting = failureOf(view, subject, 'startupProbe', startupProblem(container));
    if (certainMistakes.has(starting.id)) return { ...starting, severity: 'warning' };
  }
  if (status.ready || status.started === false || container.readinessProbe === undefined) return undefined;
  const general = problem('readiness-probe-fails', { container: container.name, ...logParams(subject) });
  const failure = failureOf(view, subject, 'readinessProbe', general);
  if (certainMistakes.has(failure.id)) return failure;
  // The readiness probe begins when the startup probe has succeeded, and the status does not say when that was.
  const hasFailed = failure.since !== undefined;
  const startup = container.startupProbe && !hasFailed ? budgetSeconds(container.startupProbe) : 0;
  return view.isOlderThan(status.state?.running?.startedAt, startup + budgetSeconds(container.readinessProbe))
    ? failure
    : undefined;
}
