import { resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { labelValue, oneOffLabel, projectLabel, roleLabel, serviceLabel } from '#compose';
import { compareText, countOf, type DeepReadonly, ignoring, UserError } from '#machinery';
import { hasStaleStatus, hostPortsOf, isPodTerminal } from '#pods';
import { splitDigest } from './image-facts';
import { formatUrl, hasLocalhostName, readListener } from './localhost';
import { splitByService } from './pod-members';
import { type LivePod, type PodState, podStateOf } from './pod-state';
import { serviceOf } from './project-objects';
import { checkServiceNames, requireRunningPods, selectReplicas } from './replicas';
import { type Session } from './session';

const anyAddress = '0.0.0.0';
const stoppedAnnotation = 'compose.nestor.dev/stopped';

/** Docker has no state `unknown`, because its containers are on its own machine. */
type ListedState = Omit<PodState, 'state'> & { readonly state: PodState['state'] | 'unknown' };

/** These have the field names of `docker compose ps --format json`. */
export interface Publisher {
  readonly URL: string;
  readonly TargetPort: number;
  readonly PublishedPort: number;
  readonly Protocol: string;
}

export interface Replica {
  /** The name of the pod. */
  readonly Name: string;
  readonly Names: string;
  readonly ID: string;
  readonly Image: string;
  readonly Project: string;
  readonly Service: string;
  readonly State: ListedState['state'];
  readonly Health: string;
  readonly ExitCode: number;
  readonly Status: string;
  readonly Ports: string;
  readonly Publishers: readonly Publisher[];
  /** The service's address below `localhost`, while the replica runs. Docker has no such field. */
  readonly URL?: string;
}

/** The replicas of the named services, or of all. Also those that have exited. `withOneOffs` is `ps --all`, which adds the past runs of schedules too. */
export async function listReplicas(
  session: Session,
  named: readonly string[] = [],
  { withOneOffs = false } = {},
): Promise<Replica[]> {
  const { objects, cluster } = session;
  await checkServiceNames(session, named);
  const address = (await cluster.local?.readListenAddress()) ?? anyAddress;
  const onMachine = (port: Publisher): Publisher => (port.URL === anyAddress ? { ...port, URL: address } : port);
  const [services, pods, schedules = [], listener] = await Promise.all([
    objects.list(resources.services),
    objects.list(resources.pods),
    withOneOffs ? [] : ignoring(objects.list(resources.cronJobs), 'Forbidden'),
    cluster.local?.isServer === false ? readListener(objects) : undefined,
  ]);
  // A release adds the digest to a tag.
  const showImage = (image = ''): string => (cluster.local === undefined ? splitDigest(image).name : image);
  const forwarders = pods.filter(({ metadata }) => metadata?.labels?.[roleLabel]);
  const oneOffs = (withOneOffs ? pods : [])
    .map((pod) => ({ pod, service: pod.metadata?.labels?.[oneOffLabel] ?? '' }))
    .filter(({ service }) => (named.length === 0 ? service !== '' : named.map(labelValue).includes(service)));
  const standIns = withOneOffs ? await listStandIns(cluster.client, pods, objects) : [];
  const isPastRun = (pod: LivePod): boolean =>
    isPodTerminal(pod) && schedules.some((one) => serviceOf(one) === serviceOf(pod));
  const listed = [...pods.filter((pod) => !isPastRun(pod)), ...standIns];
  return [...selectReplicas(listed, named), ...oneOffs].map(({ service, pod }) => {
    const state = computeListedState(pod, objects.clock.now());
    const shared = services
      .filter((one) => serviceOf(one) === serviceOf(pod) && one.spec?.ports?.[0]?.name !== 'domain')
      .flatMap((one) => sharedPortsOf(one, pod, forwarders));
    const publishers = state.state === 'exited' ? [] : [...ownPortsOf(pod), ...shared].map(onMachine);
    const withName = services.find((one) => serviceOf(one) === serviceOf(pod) && hasLocalhostName(one));
    const url = state.state === 'exited' ? undefined : withName && listener && formatUrl(withName, listener);
    return {
      Name: pod.metadata?.name ?? '',
      Names: pod.metadata?.name ?? '',
      ID: pod.metadata?.uid ?? '',
      Image: showImage(pod.spec?.containers[0]?.image),
      Project: objects.project,
      Service: service,
      State: state.state,
      Health: state.health ?? '',
      ExitCode: state.exitCode ?? 0,
      Status: formatStatus(state, pod, objects.clock.now()),
      Ports: publishers.map((one) => `${one.URL}:${one.PublishedPort}->${one.TargetPort}/${one.Protocol}`).join(', '),
      Publishers: publishers,
      ...(url !== undefined && { URL: url }),
    };
  });
}

/** Where a running replica publishes a port of its container. */
export async function findPublishedPort(
  session: Session,
  service: string,
  target: number,
  options: { readonly index?: number; readonly protocol: string },
): Promise<Publisher> {
  const [pod] = await requireRunningPods(session, service, options.index);
  const replica = (await listReplicas(session, [service])).find(({ Name }) => Name === pod.metadata?.name);
  const found = replica?.Publishers.find((one) => one.TargetPort === target && one.Protocol === options.protocol);
  if (found !== undefined) return found;
  const hint = session.cluster.local?.isServer === false ? '' : 'on servers, a port needs x-nestor.public; ';
  throw new UserError(`${service} does not publish port ${target}/${options.protocol}; ${hint}see nestor compose ps`);
}

/** With the field names of `docker compose ls --format json`. */
export interface ProjectRow {
  readonly Name: string;
  readonly Status: string;
  readonly ConfigFiles: string;
  readonly Namespace: string;
}

/** The projects that run, or with `all` also the stopped ones. */
export async function listProjects(
  client: ObjectClient,
  now: number,
  options: { readonly namespace?: string; readonly all?: boolean },
): Promise<ProjectRow[]> {
  const { items } = await client.list(resources.pods, {
    namespace: options.namespace,
    labelSelector: `${projectLabel},${serviceLabel}`,
  });
  const standIns = options.all === true ? await listStandIns(client, items, options) : [];
  const replicas = [...items, ...standIns]
    .flatMap(splitByService)
    .map((pod) => ({
      key: `${pod.metadata?.labels?.[projectLabel]} ${pod.metadata?.namespace}`,
      state: computeListedState(pod, now).state,
    }))
    .filter(({ state }) => options.all === true || ['running', 'restarting', 'unknown'].includes(state))
    .sort((a, b) => compareText(a.key, b.key) || compareText(a.state, b.state));
  return [...Map.groupBy(replicas, ({ key }) => key)].map(([key, own]) => {
    const [Name = '', Namespace = ''] = key.split(' ');
    const counts = [...Map.groupBy(own, ({ state }) => state)].map(([state, { length }]) => `${state}(${length})`);
    // The cluster does not know the paths of the files.
    return { Name, Status: counts.join(', '), ConfigFiles: 'N/A', Namespace };
  });
}

/**
 * An ended pod for each stopped service that has none left, so that the service is still listed. A DaemonSet deletes its pods when it stops,
 * so does a service that makes way for its successor's hooks, and a backup has no pods. The stand-in has the name of the workload.
 */
async function listStandIns(
  client: ObjectClient,
  pods: readonly LivePod[],
  { namespace, project }: { readonly namespace?: string; readonly project?: string },
): Promise<LivePod[]> {
  const labelSelector = project === undefined ? projectLabel : `${projectLabel}=${labelValue(project)}`;
  const [deployments, daemonSets, jobs] = await Promise.all([
    client.list(resources.deployments, { namespace, labelSelector }),
    client.list(resources.daemonSets, { namespace, labelSelector }),
    client.list(resources.jobs, { namespace, labelSelector }),
  ]);
  return [...deployments.items, ...daemonSets.items, ...jobs.items].flatMap(({ metadata, spec }) => {
    const standIn = {
      metadata: { ...spec?.template.metadata, name: metadata?.name, namespace: metadata?.namespace },
      spec: spec?.template.spec,
      status: { phase: 'Failed', reason: 'DeadlineExceeded' },
    };
    const isStopped = metadata?.annotations?.[stoppedAnnotation] !== undefined && serviceOf(standIn) !== undefined;
    const hasPod = pods.some(
      (pod) => pod.metadata?.namespace === metadata?.namespace && serviceOf(pod) === serviceOf(standIn),
    );
    return isStopped && !hasPod ? [standIn] : [];
  });
}

/** An exit for good is the only report of a silent node that stays true. */
function computeListedState(pod: LivePod, now: number): ListedState {
  const state = podStateOf(pod, now);
  const isUnknown = state.state !== 'exited' && (hasStaleStatus(pod) || pod.status?.phase === 'Unknown');
  return isUnknown ? { state: 'unknown', restarts: state.restarts } : state;
}

/** Docker's text, such as `Up 5 seconds (healthy)` or `Exited (1) 2 minutes ago`, and the number of restarts. */
function formatStatus({ state, health, exitCode, reason, restarts }: ListedState, pod: LivePod, now: number): string {
  if (state === 'unknown') return `Unknown (node ${pod.spec?.nodeName} is not ready)`;
  const words = { created: 'Created', running: 'Up', restarting: 'Restarting', exited: 'Exited', removing: 'Removing' };
  const detail = health === 'starting' ? 'health: starting' : (health ?? exitCode ?? reason);
  const { state: current, lastState } = pod.status?.containerStatuses?.[0] ?? {};
  const startedAt = state === 'running' && current?.running?.startedAt;
  const endedAt = exitCode !== undefined && (current?.terminated ?? lastState?.terminated)?.finishedAt;
  const parts = [
    words[state],
    startedAt && formatTimeSince(startedAt, now),
    detail !== undefined && `(${detail})`,
    endedAt && `${formatTimeSince(endedAt, now)} ago`,
    restarts > 0 && `after ${countOf(restarts, 'restart')}`,
  ];
  return parts.filter(Boolean).join(' ');
}

function formatTimeSince(time: string, now: number): string {
  const seconds = Math.max(0, now - Date.parse(time)) / 1000;
  const units = Object.entries({ day: 86_400, hour: 3600, minute: 60 });
  const [unit, length] = units.find(([, one]) => seconds >= 2 * one) ?? ['second', 1];
  return countOf(Math.floor(seconds / length), unit);
}

function ownPortsOf(pod: LivePod): Publisher[] {
  return hostPortsOf(pod).map(({ ip, port, containerPort, protocol }) => ({
    URL: ip,
    TargetPort: containerPort,
    PublishedPort: port,
    Protocol: protocol.toLowerCase(),
  }));
}

/** The ports of a Service that a load balancer, the nodes or a port forwarder publish. */
function sharedPortsOf(
  { spec, status }: DeepReadonly<Service>,
  pod: LivePod,
  forwarders: readonly LivePod[],
): Publisher[] {
  const balancers = status?.loadBalancer?.ingress ?? [];
  // With this policy, a machine passes connections only to its own pods.
  const own =
    spec?.externalTrafficPolicy === 'Local' ? balancers.find(({ ip }) => ip === pod.status?.hostIP) : undefined;
  const balancer = own ?? balancers[0];
  return (spec?.ports ?? []).flatMap(({ port, nodePort, targetPort, protocol = 'TCP' }) => {
    const target = { TargetPort: Number(targetPort), Protocol: protocol.toLowerCase() };
    if (balancer !== undefined)
      return { URL: balancer.ip ?? balancer.hostname ?? anyAddress, PublishedPort: port, ...target };
    if (nodePort !== undefined) return { URL: anyAddress, PublishedPort: nodePort, ...target };
    const forwarded = forwarders.flatMap(ownPortsOf).find(({ PublishedPort }) => PublishedPort === port);
    return forwarded === undefined ? [] : { URL: forwarded.URL, PublishedPort: port, ...target };
  });
}
