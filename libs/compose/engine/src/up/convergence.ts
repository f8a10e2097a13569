import { type Deployment } from '#api';
import { objectId, type ServicePlan } from '#compose';
import { imageNamesOf, readPins } from '#images/pins';
import { jsonEquals } from '#machinery';
import { addressKeyAnnotation, restartAnnotation } from '#pods';
import { isStopped, keepOldestPods, listPods, overlaps, startWorkload } from '../control/workload-control';
import { type Change, isCurrent, type LiveObject, type ProjectObjects } from '../state/project-objects';
import { formatAnnotation, pinImages, plannedRevision, renewPods } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { isRecreated, keepsDeployedImages, memberNames, type UpRequest } from './up-flags';

/** On a workload: the IDs that its images had on this machine at the last `up`. */
const imagesAnnotation = 'compose.nestor.dev/local-image-ids';

export interface ConvergenceRequest {
  readonly services: readonly ServicePlan[];
  readonly existing: readonly LiveObject[];
  /** By service. Undefined if the cluster's images cannot be read. */
  readonly imageIds?: ReadonlyMap<string, string>;
  readonly flags: UpRequest;
}

/** Decides which services `up` replaces, by Docker's rules, and writes their workloads. */
export class Convergence {
  private readonly recreated: ReadonlySet<string>;

  constructor(
    private readonly objects: ProjectObjects,
    private readonly request: ConvergenceRequest,
  ) {
    this.recreated = new Set(request.services.filter((service) => this.isOutdated(service)).map(({ name }) => name));
  }

  /** Whether the containers that the service has now will end. */
  replaces(service: ServicePlan): boolean {
    const live = this.existingOf(service);
    if (live === undefined || this.recreated.has(service.name)) return true;
    if (live.kind === 'Job' && !isCurrent(live, service.workload)) return true;
    // A rollback has pinned the Job, which otherwise runs the latest upload each time.
    if (live.kind === 'Job' && isPinned(live) && this.takesLatestUploads()) return true;
    return service.dependencies.some(({ name, restart }) => restart && this.recreated.has(name));
  }

  /** The services that an older version has started, so that their next pods cannot inherit their addresses. */
  withoutStableAddress(): string[] {
    const lacksKey = (service: ServicePlan): boolean => {
      const live = this.existingOf(service);
      return (
        live?.kind === 'Deployment' &&
        !overlaps(live) &&
        !live.spec?.template.metadata?.annotations?.[addressKeyAnnotation]
      );
    };
    return this.request.services.filter(lacksKey).map(({ name }) => name);
  }

  async apply(service: ServicePlan): Promise<Change | 'started'> {
    const { objects } = this;
    const { workload } = service;
    const live: LiveWorkload | undefined = await objects.find(workload.kind, workload.metadata.name);
    if (live === undefined || this.replaces(service)) {
      if (live !== undefined && isStopped(live)) await objects.remove([live]);
      return objects.apply(workload, this.withNewPods(service, live));
    }
    if (isStopped(live) && live.kind === 'Deployment') {
      await objects.remove(await listPods(objects, live));
      await objects.apply(workload, this.withNewPods(service, live));
      return 'started';
    }
    const isStarted = await startWorkload(objects, live);
    await keepOldestPods(objects, live, (workload as Deployment).spec?.replicas ?? 1);
    // With the annotations that the pods have, a new number of replicas replaces none of them.
    const scaled = this.annotate(service, live.spec?.template.metadata?.annotations);
    const forced = isCurrent(live, workload) ? undefined : scaled;
    const isKept = forced === undefined && objects.isFromTheseFiles(live) && !live.metadata?.deletionTimestamp;
    const change = isKept ? 'unchanged' : await objects.apply(workload, forced);
    const images = this.imagesOf(service);
    if (images && !live.metadata?.annotations?.[imagesAnnotation])
      await objects.patch(live, { metadata: { annotations: { [imagesAnnotation]: images } } });
    return isStarted ? 'started' : change;
  }

  /** With `--no-build`, Jobs follow the other services, which leave their versions only when they are replaced. */
  private takesLatestUploads(): boolean {
    const { flags, services } = this.request;
    if (keepsDeployedImages(flags)) return false;
    const pinned = services.filter((one) => isPinned(this.existingOf(one)));
    return flags.build !== false || pinned.some(({ name }) => this.recreated.has(name));
  }

  private withNewPods(service: ServicePlan, live: LiveWorkload | undefined): ServicePlan['workload'] {
    const [before, now] = [live, service.workload].map((one) => imageNamesOf(one?.spec?.template.spec));
    const pins = !this.takesLatestUploads() && jsonEquals(before, now) && pinImages(live?.spec?.template);
    return this.annotate(service, { ...newPodAnnotations(service), ...pins });
  }

  private existingOf({ workload }: ServicePlan): LiveWorkload | undefined {
    return this.request.existing.find((object) => objectId(object) === objectId(workload));
  }

  private isOutdated(service: ServicePlan): boolean {
    const live = this.existingOf(service);
    if (live === undefined) return false;
    const [before, now] = [live.metadata?.annotations?.[imagesAnnotation], this.imagesOf(service)];
    const isForced = memberNames(service).some((name) => isRecreated(name, this.request.flags));
    if (isForced || (before && now && before !== now)) return true;
    const policy = live.spec?.template.metadata?.annotations?.[restartAnnotation];
    if (policy !== undefined && policy !== service.restart) return true;
    return !isCurrent(live, service.workload) && plannedRevision(live) !== plannedRevision(service.workload);
  }

  private imagesOf(service: ServicePlan): string {
    return memberNames(service)
      .flatMap((name) => this.request.imageIds?.get(name) ?? [])
      .join();
  }

  /** These annotations are no part of the workload's digest, so that the workloads of older versions count as unchanged. */
  private annotate(service: ServicePlan, ofPods?: Readonly<Record<string, string>>): ServicePlan['workload'] {
    const workload = structuredClone(service.workload);
    workload.metadata.annotations = { ...workload.metadata.annotations, [imagesAnnotation]: this.imagesOf(service) };
    workload.metadata.annotations[formatAnnotation] = '2';
    Object.assign(workload.spec?.template.metadata?.annotations ?? {}, ofPods);
    return workload;
  }
}

function isPinned(workload: LiveWorkload | undefined): boolean {
  return readPins(workload?.spec?.template).size > 0;
}

function newPodAnnotations({ workload, restart }: ServicePlan): Record<string, string> {
  // The Job controller decides about a pod that is never restarted.
  const hasPolicy = restart !== undefined && workload.spec?.template.spec?.restartPolicy !== 'Never';
  return {
    ...renewPods(workload),
    ...(!overlaps(workload) && { [addressKeyAnnotation]: workload.metadata.name }),
    ...(hasPolicy && { [restartAnnotation]: restart }),
  };
}
