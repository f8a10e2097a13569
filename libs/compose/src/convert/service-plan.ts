import { type Container, type Pod, type PodSpec, type PodTemplateSpec } from '#api';
import { digestOf, labelValue, unhealthyAfterAnnotation } from '../labels';
import { type Dependency, type Schedule } from '../load/keys';
import { dependenciesOf, replicasOf } from '../project';
import { type Build, buildOf } from './build';
import { volumeCopyPodOf, volumeGroupOf } from './claims';
import { containerOf, pidsLimitAnnotationOf } from './container';
import { type Manifest, ServiceContext, simulatedEndOf, splitLabels, wholeSeconds } from './context';
import { domainObjectsOf, drainSecondsOf, withHandover } from './domain';
import { lacksHealthCheck, unhealthyAfterMs, withImageHealthCheck } from './health';
import { stopSignalAnnotationOf } from './lifecycle';
import { nameServicesOf, podNamesOf } from './names';
import { confinementOf, networkLabelsOf } from './networks';
import { placementOf } from './placement';
import { type PodMounts } from './pod-mounts';
import { withPublicMarks } from './port-marks';
import { publicationOf } from './ports';
import { preStartOf } from './pre-start';
import { scheduleOf } from './schedule';
import { podSecurityOf, userAnnotationOf } from './security';
import { storageOf } from './volumes';
import { isAwaitedToComplete, nodeRestartPolicyOf, type Workload, workloadOf } from './workload';

/** Docker's default. Kubernetes would wait 30 s. */
const STOP_GRACE_MS = 10_000;

export interface ServicePlan {
  readonly name: string;
  readonly workload: Workload;
  /** All other objects that the service needs. Services may need the same ones. */
  readonly objects: readonly Manifest[];
  /** Only services that are selected. */
  readonly dependencies: readonly (Required<Dependency> & { readonly name: string })[];
  readonly container: Container;
  /** The value for `nestor.dev/restart`, which `up` puts on the pods. */
  readonly restart?: string;
  /** If it is set, `workload` is the Job that a CronJob runs. */
  readonly schedule?: Schedule;
  /** Makes a node pull the service's image, and ends. */
  readonly pullPod: Manifest & Pod;
  readonly build?: Build;
  /** The services that use its network, and so are containers in its pod. Only their images and volumes are left to prepare. */
  readonly guests?: readonly Omit<ServicePlan, 'workload' | 'objects' | 'dependencies'>[];
  /** Must have run once for each of these claims before the service starts. */
  readonly volumeCopy?: { readonly pod: Manifest & Pod; readonly claimNames: readonly string[] };
}

/** @throws ComposeError */
export function planService(context: ServiceContext): ServicePlan {
  const schedule = scheduleOf(context);
  const { pod, imageContents } = storageOf(context);
  const preStart = preStartOf(context, pod);
  const publication = publicationOf(context);
  const together = volumeGroupLabelOf(context, pod);
  const container = {
    ...withHandover(context, containerOf(context)),
    ports: publication.containerPorts,
    volumeMounts: pod.mounts,
  };
  const spec: PodSpec = {
    // Docker gives a container neither a token nor variables like REDIS_PORT=tcp://….
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    // With 0, the API deletes a pod at once, while its container still has its ports and writes to its volumes.
    terminationGracePeriodSeconds:
      Math.max(1, wholeSeconds(context.service.stop_grace_period ?? STOP_GRACE_MS)) + drainSecondsOf(context),
    hostNetwork: context.service.network_mode === 'host' || undefined,
    ...podNamesOf(context),
    ...podSecurityOf(context),
    ...placementOf(context, together),
    initContainers: preStart.containers,
    containers: [container],
    volumes: pod.volumes,
  };
  const metadata = podMetadataOf(context, pod, preStart.annotations, together);
  const copyPod = () => volumeCopyPodOf(context, spec, imageContents, groupClaimsOf(context));
  return {
    name: context.name,
    workload: withPublicMarks(context, workloadOf(context, { metadata, spec })),
    objects: [
      ...pod.objects,
      ...nameServicesOf(context),
      ...confinementOf(context),
      ...publication.objects,
      ...domainObjectsOf(context),
    ],
    dependencies: selectedDependenciesOf(context),
    container,
    restart: nodeRestartPolicyOf(context),
    schedule,
    pullPod: volumeCopyPodOf(context, spec, [], []),
    build: buildOf(context),
    ...(imageContents.length > 0 && {
      volumeCopy: { pod: copyPod(), claimNames: imageContents.map(({ claimName }) => claimName) },
    }),
  };
}

function podMetadataOf(
  context: ServiceContext,
  { objects }: PodMounts,
  ofHooks: Record<string, string>,
  together?: Record<string, string>,
): NonNullable<PodTemplateSpec['metadata']> {
  const { service } = context;
  const own = splitLabels(service.labels, (message) => context.note('labels', message));
  const given = splitLabels(service.annotations, (message) => context.note('annotations', message));
  const files = objects.filter(({ kind }) => kind !== 'PersistentVolumeClaim');
  const unhealthyAfter = context.target.isManaged
    ? unhealthyAfterMs(withImageHealthCheck(context, context.name))
    : undefined;
  return {
    labels: { ...own.labels, ...context.selector, ...networkLabelsOf(context), ...together },
    annotations: {
      ...(isAwaitedToComplete(context) && simulatedEndOf(context.target)),
      ...own.annotations,
      ...given.labels,
      ...given.annotations,
      ...userAnnotationOf(context),
      ...stopSignalAnnotationOf(context),
      ...pidsLimitAnnotationOf(context),
      ...ofHooks,
      ...(unhealthyAfter !== undefined && { [unhealthyAfterAnnotation]: String(unhealthyAfter) }),
      // A mounted file does not change in a running pod, so new content needs new pods.
      ...(files.length > 0 && { 'compose.nestor.dev/files': digestOf(files) }),
    },
  };
}

function claimNamesOf({ volumes }: PodMounts): string[] {
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

/** A claim can be attached to one node at a time. On a local cluster, the volume's own node affinity keeps the pods together. */
function volumeGroupLabelOf(context: ServiceContext, pod: PodMounts): Record<string, string> | undefined {
  if (context.target.local !== undefined || claimNamesOf(pod).length === 0) return undefined;
  const [first = '', ...others] = volumeGroupOf(context.project, context.name);
  if (others.length === 0 && replicasOf(context.service) <= 1) return undefined;
  return { 'compose.nestor.dev/shares-volumes-with': labelValue(first) };
}

/** Volumes stay on the node of their first pod, so that pod mounts all that have to be together. */
function groupClaimsOf({ parent, project, name }: ServiceContext): string[] {
  const quiet = { ...parent, note: () => undefined };
  const members = volumeGroupOf(project, name).filter((member) => project.selected.includes(member));
  return [...new Set(members.flatMap((member) => claimNamesOf(storageOf(new ServiceContext(quiet, member)).pod)))];
}

function selectedDependenciesOf(context: ServiceContext): ServicePlan['dependencies'] {
  const { project, service, target } = context;
  const dependencies = Object.entries(dependenciesOf(service))
    .filter(([name]) => project.selected.includes(name))
    .map(([name, { condition = 'service_started', required = true, restart = false }]) => {
      if (condition === 'service_healthy' && lacksHealthCheck(context, name))
        context.note(
          'depends_on',
          `${name} counts as healthy once it runs, because its image's HEALTHCHECK is missing or cannot be read here; give it a healthcheck.test`,
        );
      return { name, condition, required, restart };
    });
  if (service.depends_on !== undefined && !target.isManaged)
    context.note('depends_on', 'Kubernetes starts all services at once, and restarts those that fail');
  return dependencies;
}
