import { type CronJob, type Job, type Resource, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { digestOf, labelValue, type Manifest, projectLabel, serviceLabel, volumeAnnotation } from '#compose';
import { workloadAnnotations } from '#compose/releases';
import {
  type Clock,
  type DeepReadonly,
  formatDuration,
  hasReason,
  ignoring,
  jsonEquals,
  type KubernetesObject,
  pollUntil,
  UserError,
} from '#machinery';
import { adoptedAnnotation } from '#volumes';
import { checkClaimChange, checkSameVolume, isLargeEnough, patchClaim, refuseGrowth } from './claim-changes';
import { annotateDirectory, type WorkingDirectory } from './working-directory';

export type LiveObject = DeepReadonly<KubernetesObject> & { readonly kind: string };
export type Change = 'created' | 'updated' | 'unchanged';

/** On each object: the digest of what `up` wrote. Objects without it are not Nestor's to change or delete. */
export const digestAnnotation = workloadAnnotations.digest;
/** On each object: digests of the names of the Compose files that `up` was given, with commas between them. */
export const originAnnotation = 'compose.nestor.dev/declared-in';
/** On an Ingress: its hosts that an `up` has seen working, with commas between them. It outlasts updates. */
export const servedHostsAnnotation = 'compose.nestor.dev/served-hosts';
const STATE_LIMIT_MS = 10 * 60_000;
export const POLL_MS = 200;
const GROWTH_WAIT = { timeoutMs: 60_000, intervalMs: POLL_MS };
/** Most waits end within this time, such as for a new claim's volume. */
const FIRST_POLLS = { timeoutMs: 200, intervalMs: 25 };

const workloadResources = [resources.deployments, resources.daemonSets, resources.jobs];
const allResources = [
  ...workloadResources,
  resources.cronJobs,
  resources.ingresses,
  resources.services,
  resources.networkPolicies,
  resources.configMaps,
  resources.secrets,
  resources.persistentVolumeClaims,
  resources.pods,
] as readonly Resource<KubernetesObject>[];

export function isWorkload({ kind }: { readonly kind: string }): boolean {
  return workloadResources.some((resource) => resource.kind === kind);
}

export function isScheduled({ kind }: { readonly kind: string }): boolean {
  return kind === 'CronJob';
}

/** Whether the object has pods, now or at the times of its schedule. */
export function hasPods(object: { readonly kind: string }): boolean {
  return isWorkload(object) || isScheduled(object);
}

/** A CronJob with the spec of its Jobs, so that it has its pod template where workloads have theirs. Other objects stay as they are. */
export function asJob(object: LiveObject): LiveObject & DeepReadonly<Pick<Job, 'spec'>> {
  return isScheduled(object) ? { ...object, spec: (object as DeepReadonly<CronJob>).spec?.jobTemplate.spec } : object;
}

export function isClaim({ kind }: { readonly kind: string }): boolean {
  return kind === 'PersistentVolumeClaim';
}

export function serviceOf({ metadata }: DeepReadonly<KubernetesObject>): string | undefined {
  return metadata?.labels?.[serviceLabel];
}

/** The names of the claims among the objects, each with its volume: the name in Docker, or `SERVICE:PATH` for an anonymous one. */
export function volumesByClaim(objects: readonly LiveObject[]): Map<string, string> {
  return new Map(
    objects
      .filter(isClaim)
      .map(({ metadata }) => [metadata?.name ?? '', metadata?.annotations?.[volumeAnnotation] ?? '']),
  );
}

/** `deployment/web` */
export function shownName(object: LiveObject): string {
  return `${object.kind.toLowerCase()}/${object.metadata?.name}`;
}

export function resourceOf({ kind }: { readonly kind: string }): Resource<KubernetesObject> {
  const resource = allResources.find((candidate) => candidate.kind === kind);
  if (resource === undefined) throw new Error(`a project has no objects of the kind ${kind}`);
  return resource;
}

export class ProjectObjects {
  private readonly origin: readonly string[];
  private readonly acceptedOrigins: readonly string[];

  constructor(
    readonly client: ObjectClient,
    readonly clock: Clock,
    readonly project: string,
    readonly namespace: string,
    /** The paths of the Compose files, or their names from `nameInRepository`. Undefined if the command is meant for the whole project. */
    readonly files?: readonly string[],
    /** The paths, if `files` has other names. Earlier versions marked objects with the paths. */
    readonly paths: readonly string[] = [],
    /** Set only on a cluster of `nestor up`. */
    readonly directory?: WorkingDirectory,
  ) {
    const digestFile = (file: string): string => (file === '-' ? file : digestOf(file));
    this.origin = (files ?? []).map(digestFile);
    this.acceptedOrigins = [...this.origin, ...paths.map(digestFile)];
  }

  /** Whether an `up` with only files of this command has declared the object. Standard input may be another file each time. */
  isFromTheseFiles({ metadata }: LiveObject): boolean {
    const origin = metadata?.annotations?.[originAnnotation]?.split(',');
    return origin?.every((file) => file !== '-' && this.acceptedOrigins.includes(file)) === true;
  }

  /** Whether an `up` with at least one file of this command has declared the object. */
  sharesFileWith({ metadata }: LiveObject): boolean {
    const origin = metadata?.annotations?.[originAnnotation]?.split(',') ?? [];
    return origin.some((file) => file !== '-' && this.acceptedOrigins.includes(file));
  }

  /** The objects of a kind that have the project's label. */
  async list<T extends KubernetesObject>(resource: Resource<T>): Promise<readonly DeepReadonly<T>[]> {
    const labelSelector = `${projectLabel}=${labelValue(this.project)}`;
    return (await this.client.list(resource, { namespace: this.namespace, labelSelector })).items;
  }

  /** What `up` has created. */
  async owned(): Promise<LiveObject[]> {
    const lists = allResources.map(async (resource) => {
      // A role that was made for an earlier version may lack CronJobs.
      const found = await (isScheduled(resource) ? ignoring(this.list(resource), 'Forbidden') : this.list(resource));
      return (found ?? []).map((object) => ({ ...object, kind: resource.kind }));
    });
    return (await Promise.all(lists)).flat().filter((object) => this.owns(object));
  }

  async find(kind: string, name = ''): Promise<LiveObject | undefined> {
    const object = await ignoring(
      this.client.get(resourceOf({ kind }), { namespace: this.namespace, name }),
      'NotFound',
    );
    return object && { ...object, kind };
  }

  /** Fails if `apply` would, and changes nothing. */
  async check(manifest: Manifest): Promise<void> {
    const live = await this.findOwn(manifest);
    if (live === undefined) await this.client.create(resourceOf(manifest), manifest, { dryRun: true });
    else if (isClaim(manifest)) await this.checkClaim(live, manifest);
    else if (isCurrent(live, manifest)) return;
    else if (manifest.kind !== 'Job') await this.client.update(resourceOf(manifest), manifest, { dryRun: true });
    else await ignoring(this.client.create(resourceOf(manifest), manifest, { dryRun: true }), 'AlreadyExists');
  }

  /**
   * Creates or replaces an object, unless it is as `up` has last written it. A claim is changed in place. Server-side apply is of no use
   * here, because it refuses a port that is published twice.
   * @param forced what to write even if nothing has changed. Later calls still compare with `manifest`
   */
  async apply(manifest: Manifest, forced?: Manifest): Promise<Change> {
    const resource = resourceOf(manifest);
    const live = await this.findOwn(manifest);
    const origin = { [originAnnotation]: this.origin.join() };
    const written = { ...origin, ...annotateDirectory(this.directory), [digestAnnotation]: digestOf(manifest) };
    if (live !== undefined && isClaim(live) && !isCurrent(live, manifest)) {
      // The data stays that of the directory which has created it.
      const annotations = isAdoptable(live) ? written : { ...origin, [digestAnnotation]: digestOf(manifest) };
      await this.patch(live, patchClaim(live, manifest, annotations));
      if (!isLargeEnough(live, manifest)) await this.waitForGrowth(live, manifest);
      return 'updated';
    }
    if (live !== undefined && (isClaim(live) || forced === undefined) && isCurrent(live, manifest)) {
      const key = { namespace: this.namespace, name: manifest.metadata.name };
      if (!this.isFromTheseFiles(live))
        await this.client.patch(resource, key, 'merge', { metadata: { annotations: origin } });
      return 'unchanged';
    }
    const { metadata, ...rest } = forced ?? manifest;
    const annotations = { ...metadata.annotations, ...written };
    return this.replace(live, { ...rest, metadata: { ...metadata, annotations } });
  }

  /** Creates or replaces an object that already has the annotations of an `apply`. */
  async write(manifest: Manifest): Promise<Change> {
    return this.replace(await this.findOwn(manifest), manifest);
  }

  private async checkClaim(live: LiveObject, manifest: Manifest): Promise<void> {
    if (!isAdoptable(live)) checkSameVolume(live, manifest);
    checkClaimChange(live, manifest);
    if (isLargeEnough(live, manifest)) return;
    const key = { namespace: this.namespace, name: manifest.metadata.name };
    try {
      await this.client.patch(resourceOf(live), key, 'merge', patchClaim(live, manifest, {}), { dryRun: true });
    } catch (error) {
      throw hasReason(error, 'Forbidden', 'Invalid') ? refuseGrowth(live, manifest, error.message) : error;
    }
  }

  /** The API accepts a size for which the disks have no room. Only an event says so. */
  private async waitForGrowth(live: LiveObject, manifest: Manifest): Promise<void> {
    const hasGrown = async (): Promise<boolean> =>
      isLargeEnough((await this.find(live.kind, manifest.metadata.name)) ?? live, manifest);
    if (await pollUntil(this.clock, GROWTH_WAIT, hasGrown)) return;
    const { items } = await this.client.list(resources.events, { namespace: this.namespace });
    const event = items.findLast((one) => one.involvedObject.uid === live.metadata?.uid && one.type === 'Warning');
    const timeout = `its storage has not expanded it within ${formatDuration(GROWTH_WAIT.timeoutMs)}`;
    throw refuseGrowth(live, manifest, event?.message ?? timeout);
  }

  private async replace(live: LiveObject | undefined, manifest: Manifest): Promise<Change> {
    const resource = resourceOf(manifest);
    // The pods of a Job cannot be changed, and a Service cannot gain or lose its cluster IP.
    const isImmutable = ['Job', 'Pod'].includes(manifest.kind) || isHeadless(live) !== isHeadless(manifest);
    if (live !== undefined && isImmutable) await this.remove([live]);
    if (live === undefined || isImmutable) await this.client.create(resource, manifest);
    else await this.client.update(resource, withServedHosts(manifest, live));
    return live === undefined ? 'created' : 'updated';
  }

  /** Applies a strategic merge patch, unless the object is gone. */
  async patch(object: LiveObject, patch: object): Promise<void> {
    const key = { namespace: this.namespace, name: object.metadata?.name ?? '' };
    await ignoring(this.client.patch(resourceOf(object), key, 'strategic', patch), 'NotFound');
  }

  /** Starts the deletion of the objects. */
  async delete(objects: readonly LiveObject[]): Promise<void> {
    for (const object of objects) {
      const key = { namespace: this.namespace, name: object.metadata?.name ?? '' };
      const propagationPolicy = hasPods(object) ? 'Foreground' : 'Background';
      const preconditions = { uid: object.metadata?.uid };
      await ignoring(this.client.delete(resourceOf(object), key, { propagationPolicy, preconditions }), 'NotFound');
    }
  }

  /** Resolves when the objects and their pods are gone. */
  async remove(objects: readonly LiveObject[]): Promise<void> {
    await this.delete(objects);
    for (const object of objects)
      await this.waitUntil(shownName(object), 'gone', async () => {
        const remaining = await this.find(object.kind, object.metadata?.name);
        return remaining?.metadata?.uid !== object.metadata?.uid;
      });
  }

  /** `name` and `state` are for the error after ten minutes. */
  async waitUntil(name: string, state: string, isReached: () => Promise<boolean>): Promise<void> {
    if (await pollUntil(this.clock, FIRST_POLLS, isReached)) return;
    if (await pollUntil(this.clock, { timeoutMs: STATE_LIMIT_MS, intervalMs: POLL_MS }, isReached)) return;
    throw new UserError(
      `${name} is not ${state} after ${formatDuration(STATE_LIMIT_MS)}; see kubectl describe ${name}`,
    );
  }

  private owns({ metadata }: LiveObject): boolean {
    const isLabelled = metadata?.labels?.[projectLabel] === labelValue(this.project);
    return isLabelled && metadata.annotations?.[digestAnnotation] !== undefined;
  }

  private async findOwn(manifest: Manifest): Promise<LiveObject | undefined> {
    const live = await this.find(manifest.kind, manifest.metadata.name);
    if (live === undefined) return undefined;
    if (!this.owns(live) && !isAdoptable(live)) {
      const problem = `${shownName(live)} in the namespace ${this.namespace} does not belong to the project ${this.project}`;
      const ownNamespace = 'give this project a namespace of its own, with --namespace';
      throw new UserError(
        manifest.kind === 'PersistentVolumeClaim'
          ? `${problem}. To use its data, declare the volume with external: true. To start with an empty volume, rename it, or ${ownNamespace}`
          : `${problem}; ${ownNamespace}`,
      );
    }
    if (live.metadata?.deletionTimestamp === undefined) return live;
    await this.remove([live]);
    return undefined;
  }
}

export function writtenDigest({ metadata }: LiveObject): string | undefined {
  return metadata?.annotations?.[digestAnnotation];
}

export function isCurrent(live: LiveObject, manifest: Manifest): boolean {
  const replicasOf = (object: object): unknown => (object as { spec?: { replicas?: number } }).spec?.replicas;
  const isSame = writtenDigest(live) === digestOf(manifest);
  if (isClaim(live)) return isSame && isLargeEnough(live, manifest);
  const isSuspended = isScheduled(live) && (live as DeepReadonly<CronJob>).spec?.suspend === true;
  const [liveSelector, selector] = [live, manifest].map((one) => (one as Service).spec?.selector);
  const hasEditedSelector = live.kind === 'Service' && !jsonEquals(liveSelector, selector);
  return isSame && !isSuspended && !hasEditedSelector && replicasOf(live) === replicasOf(manifest);
}

function isAdoptable(live: LiveObject): boolean {
  const { labels = {}, annotations = {} } = live.metadata ?? {};
  return isClaim(live) && adoptedAnnotation in annotations && !(projectLabel in labels);
}

function withServedHosts(manifest: Manifest, live: LiveObject): Manifest {
  const hosts = live.metadata?.annotations?.[servedHostsAnnotation];
  if (hosts === undefined) return manifest;
  const annotations = { ...manifest.metadata.annotations, [servedHostsAnnotation]: hosts };
  return { ...manifest, metadata: { ...manifest.metadata, annotations } };
}

function isHeadless(object: object | undefined): boolean {
  const service: { spec?: { clusterIP?: string } } | undefined = object;
  return service?.spec?.clusterIP === 'None';
}
