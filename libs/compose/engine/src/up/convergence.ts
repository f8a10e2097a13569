import { type Deployment, type PodTemplateSpec } from '#api';
import { isPreStartHook, type Manifest, objectId } from '#compose';
import {
  annotatePins,
  completePins,
  formatPins,
  imageNamesOf,
  pinAnnotation,
  type Pins,
  readPins,
  selectPins,
} from '#images/pins';
import { type DeepReadonly, jsonEquals } from '#machinery';
import { addressKeyAnnotation, restartAnnotation, runOnceAnnotation } from '#pods';
import { nameDomainPort } from '../control/handover';
import { adaptHooks, withoutPreStart } from '../control/hooks';
import {
  countStoppedReplicas,
  hasExited,
  hasExitedReplica,
  isRunningJob,
  isStopped,
  keepOldestPods,
  leaveFiles,
  listPods,
  overlaps,
  replaceJobKeepingPods,
  startWorkload,
} from '../control/workload-control';
import { addDigests, containersOf, imageFactsAnnotation, readImageFacts } from '../state/image-facts';
import { type LivePod } from '../state/pod-state';
import { type Change, isCurrent, type LiveObject, type ProjectObjects } from '../state/project-objects';
import {
  contradictsPins,
  formatAnnotation,
  hasStamp,
  hasSyncedFiles,
  pinImages,
  plannedRevision,
  renewPods,
  withPinAnnotation,
  withStamp,
} from '../state/revisions';
import { type LiveWorkload, revisionAnnotation, selectPods } from '../state/service-state';
import { type ServiceChange } from './describe-changes';
import { type PlannedService } from './files-content';
import { isRecreated, keepsDeployedImages, memberNames, type UpRequest } from './up-flags';

/** On a workload: the IDs that its images had on this machine at the last `up`. */
const imagesAnnotation = 'compose.nestor.dev/local-image-ids';
/** A word among the pins of a Job: they are the images that an `up` has built, and not the result of a rollback. */
const BUILT = 'built';

export interface ConvergenceRequest {
  readonly services: readonly PlannedService[];
  readonly existing: readonly LiveObject[];
  /** By service. Undefined if the cluster's images cannot be read. */
  readonly imageIds?: ReadonlyMap<string, string>;
  /** The versions of uploaded images that the command has chosen. */
  readonly pins: Pins;
  /** The latest uploads when the command ran. Absent: those at the time of each write count. */
  readonly uploads?: Pins;
  readonly flags: UpRequest;
  /** The manifests other than the services' workloads, such as Services, Secrets and Ingresses. Only `apply` needs them. */
  readonly others?: readonly Manifest[];
  /** The services whose completion others wait for. A restore must not repeat such a migration. */
  readonly awaited?: readonly string[];
  /** See `hasStamp`. */
  readonly stamp?: string;
  /** For a rollout that goes on: `recreated`, as it was at its start. */
  readonly recreated?: readonly string[];
}

/** Decides which services `up` replaces, by Docker's rules, and writes their workloads. */
export class Convergence {
  /** The deployed services that differ from the files, or that a flag replaces. */
  readonly recreated: ReadonlySet<string>;

  constructor(
    private readonly objects: ProjectObjects,
    private readonly request: ConvergenceRequest,
  ) {
    this.recreated = new Set(
      request.recreated ?? request.services.filter((service) => this.isOutdated(service)).map(({ name }) => name),
    );
  }

  /** Whether the containers that the service has now will end. */
  replaces(service: PlannedService): boolean {
    const live = this.findLive(service);
    if (live === undefined || this.recreated.has(service.name)) return true;
    if (live.kind === 'Job' && !isCurrent(live, service.workload)) return true;
    // A rollback has pinned the Job, which now leaves the versions of that release.
    if (live.kind === 'Job' && isPinned(live) && this.takesLatestUploads()) return true;
    return service.dependencies.some(({ name, restart }) => restart && this.recreated.has(name));
  }

  /** What `apply` will do. With `keep`, it writes nothing unless a pod has exited. */
  chooseAction(service: PlannedService): ServiceChange['action'] {
    const live = this.findLive(service);
    if (service.workload.kind === 'Job') return 'run';
    if (live === undefined) return 'create';
    if (isStopped(live)) return this.replaces(service) ? 'create' : 'start';
    if (this.replaces(service) || !hasPins(live.spec?.template, this.pinsOf(service))) return 'replace';
    return isCurrent(live, service.workload) ? 'keep' : 'update';
  }

  /** The workload with the versions and digests that its pods will have. */
  preview(service: PlannedService): PlannedService['workload'] {
    const live = this.findLive(service);
    const keepsVersions = !this.replaces(service) || this.keepsVersions(service);
    const isKept = service.workload.kind === 'Job' ? this.keepsJobVersions(service, live) : keepsVersions;
    const others = isKept ? readPins(live?.spec?.template) : (this.request.uploads ?? []);
    const pins = selectPins(service.workload.spec?.template.spec, new Map([...others, ...this.pinsOf(service)]));
    const workload = this.annotate(service, annotatePins(pins));
    addDigests(workload.spec?.template, ({ image = '' }) => service.images?.[image]?.digest);
    return workload;
  }

  hasEndedJob(service: PlannedService): boolean {
    const live = this.findLive(service);
    return live?.kind === 'Job' && (isStopped(live) || !isRunningJob(live));
  }

  /** Whether the service is a Job that still runs, and that `apply` would now neither replace nor start again. */
  keepsRunningJob(service: PlannedService, allPods: readonly LivePod[]): boolean {
    const live = this.findLive(service);
    if (live?.kind !== 'Job' || this.hasEndedJob(service) || this.replaces(service)) return false;
    const pods = selectPods(live, allPods);
    const pins = this.pinsOf(service);
    const runsChosenVersions =
      hasPins(live.spec?.template, pins) || pods.every((pod) => hasExited(pod) || hasPins(pod, pins));
    return runsChosenVersions && !hasExitedReplica(live, pods);
  }

  /** Whether the service is a Job that still runs, and that `apply` would now stop. */
  stopsRunningJob(service: PlannedService, allPods: readonly LivePod[]): boolean {
    const live = this.findLive(service);
    if (live?.kind !== 'Job' || this.hasEndedJob(service) || this.keepsRunningJob(service, allPods)) return false;
    return selectPods(live, allPods).some((pod) => !hasExited(pod));
  }

  /** The services that an older version has started, so that their next pods cannot inherit their addresses. */
  withoutStableAddress(): string[] {
    const lacksKey = (service: PlannedService): boolean => {
      const live = this.findLive(service);
      return (
        live?.kind === 'Deployment' &&
        !overlaps(live) &&
        !live.spec?.template.metadata?.annotations?.[addressKeyAnnotation]
      );
    };
    return this.request.services.filter(lacksKey).map(({ name }) => name);
  }

  async apply(service: PlannedService): Promise<Change | 'started'> {
    const { objects } = this;
    const { workload } = service;
    const live: LiveWorkload | undefined = await objects.find(workload.kind, workload.metadata.name);
    if (hasStamp(live, this.request.stamp)) return 'updated';
    if (live && this.request.flags.leavesDeployed)
      return live.kind !== 'Job' && (await startWorkload(objects, live)) ? 'started' : 'unchanged';
    // Another command has deployed this dependency while `run` was building.
    if (live && this.request.flags.oneOff !== undefined && this.findLive(service) === undefined) return 'unchanged';
    if (live === undefined || this.replaces(service) || (await this.runsOtherVersions(service, live))) {
      if (live !== undefined && isStopped(live)) await objects.remove([live]);
      return objects.apply(workload, await this.withNewPods(service, live));
    }
    if (isStopped(live) && live.kind === 'Deployment') {
      const pods = await listPods(objects, live);
      await leaveFiles(objects, pods, countStoppedReplicas(live), (workload as Deployment).spec?.replicas ?? 1);
      await objects.remove(pods);
      const started = await this.withNewPods(service, live);
      // The files go to pods of the same revision.
      const revision = live.spec?.template.metadata?.annotations?.[revisionAnnotation];
      Object.assign(started.spec?.template.metadata?.annotations ?? {}, revision && { [revisionAnnotation]: revision });
      await objects.apply(workload, started);
      return 'started';
    }
    const isStarted = live.kind === 'Job' ? await this.startJob(service, live) : await startWorkload(objects, live);
    await keepOldestPods(objects, live, (workload as Deployment).spec?.replicas ?? 1);
    // With the annotations that the pods have, a new number of replicas replaces none of them.
    const scaled = this.annotate(service, live.spec?.template.metadata?.annotations, live.spec?.template);
    for (const container of containersOf(scaled.spec?.template)) {
      const { image, ports } =
        containersOf(live.spec?.template).find(({ name }) => name === container.name) ?? container;
      // Keep the digest and the port name that an earlier rollout added. Otherwise a change of replicas would replace the pods.
      if (service.images !== undefined || ports?.some(({ name }) => name !== undefined))
        Object.assign(container, { image, ports });
    }
    const forced = isCurrent(live, workload) ? undefined : scaled;
    const isKept = forced === undefined && objects.isFromTheseFiles(live) && !live.metadata?.deletionTimestamp;
    const change = isKept ? 'unchanged' : await objects.apply(workload, forced);
    const images = this.imagesOf(service);
    if (images && !live.metadata?.annotations?.[imagesAnnotation])
      await objects.patch(live, { metadata: { annotations: { [imagesAnnotation]: images } } });
    return isStarted ? 'started' : change;
  }

  /** Resolves like `startWorkload`. */
  private async startJob(service: PlannedService, live: LiveWorkload): Promise<boolean> {
    const job = withStamp(withPinAnnotation(live, this.jobPinAnnotation(service, live)), this.request.stamp);
    if (await startWorkload(this.objects, job)) return true;
    // The Job runs, but has no pins for its later pods. Its template is immutable.
    if (!hasPins(live.spec?.template, this.pinsOf(service))) await replaceJobKeepingPods(this.objects, job);
    return false;
  }

  /** The chosen versions that the service must run. `run` imposes none on a service that is deployed. */
  private pinsOf(service: PlannedService): Pins {
    const { flags, pins } = this.request;
    if (flags.oneOff !== undefined && this.findLive(service) !== undefined) return new Map();
    return selectPins(service.workload.spec?.template.spec, pins);
  }

  /** `live` may have changed since the command began. A Job without pins is judged by its pods, which admission has pinned. */
  private async runsOtherVersions(service: PlannedService, live: LiveWorkload): Promise<boolean> {
    const pins = this.pinsOf(service);
    if (hasPins(live.spec?.template, pins)) return false;
    if (live.kind !== 'Job' || contradictsPins(live, pins)) return true;
    return (await listPods(this.objects, live)).some((pod) => !hasExited(pod) && !hasPins(pod, pins));
  }

  /** With `--no-build`, Jobs follow the other services, which leave their versions only when they are replaced. */
  private takesLatestUploads(): boolean {
    const { flags, services } = this.request;
    if (keepsDeployedImages(flags)) return false;
    const pinned = services.filter((one) => isPinned(this.findLive(one)));
    return flags.build !== false || pinned.some(({ name }) => this.recreated.has(name));
  }

  /** Whether new pods get the versions of uploaded images that the present ones have, unless the command has chosen others. */
  keepsVersions(service: PlannedService, live = this.findLive(service)): boolean {
    const [before, now] = [live, service.workload].map((one) =>
      imageNamesOf(withoutPreStart(one?.spec?.template.spec)),
    );
    return !this.takesLatestUploads() && jsonEquals(before, now);
  }

  private async withNewPods(
    service: PlannedService,
    live: LiveWorkload | undefined,
  ): Promise<PlannedService['workload']> {
    const value =
      service.workload.kind === 'Job'
        ? this.jobPinAnnotation(service, live)
        : (await this.pinRollout(service, live))[pinAnnotation];
    const workload = this.annotate(service, {
      ...newPodAnnotations(service),
      ...(this.request.awaited?.includes(service.name) && { [runOnceAnnotation]: 'true' }),
      ...(value && { [pinAnnotation]: value }),
    });
    addDigests(workload.spec?.template, ({ image = '' }) => service.images?.[image]?.digest);
    nameDomainPort(workload, this.request.others ?? []);
    return workload;
  }

  /** The annotation for the versions of a Deployment or DaemonSet. Without one, admission takes the latest uploads. */
  private async pinRollout(service: PlannedService, live: LiveWorkload | undefined): Promise<Record<string, string>> {
    const pins = this.pinsOf(service);
    const { uploads } = this.request;
    if (pins.size === 0 && this.keepsVersions(service, live)) return pinImages(live?.spec?.template);
    if (uploads !== undefined) return annotatePins(this.withUploads(service, pins));
    if (pins.size === 0) return {};
    const { client, namespace } = this.objects;
    return annotatePins(await completePins(client, namespace, service.workload.spec?.template.spec, pins));
  }

  /** The pins for the next run of a Job. Undefined: each pod gets the latest uploads. */
  private jobPinAnnotation(service: PlannedService, live: LiveWorkload | undefined): string | undefined {
    const pins = this.pinsOf(service);
    const asBuilt = (all: Pins): string | undefined => (all.size > 0 ? `${formatPins(all)} ${BUILT}` : undefined);
    if (pins.size > 0) return asBuilt(this.withUploads(service, pins));
    return this.keepsJobVersions(service, live)
      ? live?.spec?.template.metadata?.annotations?.[pinAnnotation]
      : asBuilt(this.withUploads(service, pins));
  }

  /** Whether the Job's next run keeps its image versions, as after a rollback. Otherwise it gets the latest uploads. */
  private keepsJobVersions(service: PlannedService, live: LiveWorkload | undefined): boolean {
    return this.keepsVersions(service, live) && (isPinned(live) || keepsDeployedImages(this.request.flags));
  }

  private withUploads({ workload }: PlannedService, pins: Pins): Pins {
    return selectPins(workload.spec?.template.spec, new Map([...(this.request.uploads ?? []), ...pins]));
  }

  findLive({ workload }: PlannedService): LiveWorkload | undefined {
    return this.request.existing.find((object) => objectId(object) === objectId(workload));
  }

  private isOutdated(service: PlannedService): boolean {
    const live = this.findLive(service);
    if (live === undefined) return false;
    const [before, now] = [live.metadata?.annotations?.[imagesAnnotation], this.imagesOf(service)];
    const isForced = memberNames(service).some((name) => isRecreated(name, this.request.flags));
    if (isForced || hasSyncedFiles(live) || (before && now && before !== now)) return true;
    if (contradictsPins(live, this.pinsOf(service))) return true;
    // Its pods would run `pre_start` again with each start.
    if (live.spec?.template.spec?.initContainers?.some(isPreStartHook)) return true;
    const deployedImages = Object.entries(readImageFacts(live) ?? {});
    const hasMovedTag = deployedImages.some(
      ([image, { digest }]) => (service.images?.[image]?.digest ?? digest) !== digest,
    );
    const isReplacedJob = this.request.flags.replace === true && live.kind === 'Job' && !this.hasEndedJob(service);
    if (hasMovedTag || isReplacedJob) return true;
    const policy = live.spec?.template.metadata?.annotations?.[restartAnnotation];
    if (policy !== undefined && policy !== service.restart) return true;
    return !isCurrent(live, service.workload) && plannedRevision(live) !== plannedRevision(service.workload);
  }

  private imagesOf(service: PlannedService): string {
    return memberNames(service)
      .flatMap((name) => this.request.imageIds?.get(name) ?? [])
      .join();
  }

  /** These annotations are no part of the workload's digest, so that the workloads of older versions count as unchanged. */
  private annotate(
    service: PlannedService,
    ofPods?: Readonly<Record<string, string>>,
    kept?: DeepReadonly<PodTemplateSpec>,
  ): PlannedService['workload'] {
    const workload = withStamp(service.workload, this.request.stamp);
    workload.metadata.annotations = { ...workload.metadata.annotations, [imagesAnnotation]: this.imagesOf(service) };
    workload.metadata.annotations[formatAnnotation] = '2';
    if (service.images !== undefined)
      workload.metadata.annotations[imageFactsAnnotation] = JSON.stringify(service.images);
    Object.assign(workload.spec?.template.metadata?.annotations ?? {}, ofPods);
    adaptHooks(workload, kept);
    return workload;
  }
}

/** A Job counts only if a rollback has pinned it. */
function isPinned(workload: LiveWorkload | undefined): boolean {
  const { template } = workload?.spec ?? {};
  const words = template?.metadata?.annotations?.[pinAnnotation]?.split(' ') ?? [];
  return readPins(template).size > 0 && !words.includes(BUILT);
}

function hasPins(pod: DeepReadonly<PodTemplateSpec> | undefined, pins: Pins): boolean {
  const present = readPins(pod);
  return [...pins].every(([image, id]) => present.get(image) === id);
}

function newPodAnnotations({ workload, restart }: PlannedService): Record<string, string> {
  // The Job controller decides about a pod that is never restarted.
  const hasPolicy = restart !== undefined && workload.spec?.template.spec?.restartPolicy !== 'Never';
  return {
    ...renewPods(workload),
    ...(!overlaps(workload) && { [addressKeyAnnotation]: workload.metadata.name }),
    ...(hasPolicy && { [restartAnnotation]: restart }),
  };
}
