// The rollout of `rollback`, of the automatic rollback after a failure, and of a changed variable. It writes no claim.
import { type Deployment, type Job } from '#api';
import { type Manifest, objectId } from '#compose';
import { objectNameOf, pinAnnotation, readPins, shortId, uploadedImages } from '#images/pins';
import { ignoring, isConditionTrue, jsonEquals, UserError } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { isTeamPolicy, teamNames } from '#teams';
import { findPortChanges, listStorage, nameDomainPort, selectBlocking } from '../control/handover';
import { recordedDependencies } from '../control/lifecycle';
import { namesByKind, servicesIn } from '../control/removal';
import { hasData, haveSamePods, selectChangedJobs, type Snapshot } from '../control/snapshot';
import { type Startable } from '../control/start-services';
import { canRoll, isStopped, keepOldestPods, startWorkload, withdrawJob } from '../control/workload-control';
import { withRunningDigests } from '../state/image-facts';
import {
  asJob,
  isScheduled,
  isWorkload,
  type LiveObject,
  serviceOf,
  shownName,
  writtenDigest,
} from '../state/project-objects';
import { type RecordContent } from '../state/records';
import {
  hasStamp,
  hasSyncedFiles,
  pinImages,
  plannedRevision,
  renewPods,
  withPinAnnotation,
  withStamp,
} from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { describeLimits } from '../state/target';
import { checkAdmission } from '../up/admission';
import { type ChangeFacts, describeChanges, type ReleasePlan } from '../up/describe-changes';
import { type RolloutStart } from './files-rollout';
import { requireOwnWrites } from './record-release';
import { type Rollout } from './rollout';

export interface RestoreOptions extends RolloutStart {
  /** Which Jobs are restored: all, none, or only those of the listed services. */
  readonly jobs: boolean | readonly string[];
  /** Of the services that stay the same, only these are started and awaited. Default: all. */
  readonly only?: readonly (string | undefined)[];
}

export class RestoreRollout implements Rollout {
  readonly goal = 'healthy';
  readonly existing: readonly LiveObject[];
  readonly replaced: readonly string[];
  readonly removeFirst: readonly LiveObject[];
  readonly removeLast: readonly LiveObject[];
  readonly objects: readonly Manifest[];
  readonly services: readonly Startable[];
  readonly planned: readonly Manifest[];
  private readonly manifests: readonly Manifest[];
  /** The project's live objects without status and server-set fields, so that they can be compared with `manifests`. */
  private readonly present: readonly Manifest[];
  /** The workloads of the services, without those that only forward ports. */
  private readonly workloads: readonly Manifest[];
  /** The workloads that get new pods. */
  private readonly renewed: readonly Manifest[];
  private readonly changed: readonly Manifest[];
  /** The Jobs that stay as they are, although the content has another version of them, or none. */
  private readonly leftBehind: readonly Manifest[];
  private readonly dependencies: ReadonlyMap<Manifest, Startable['dependencies']>;
  /** The services that others depend on. */
  private readonly needed: ReadonlySet<string>;

  constructor(
    private readonly session: ApiSession,
    content: RecordContent,
    private readonly now: Snapshot,
    private readonly options: RestoreOptions,
  ) {
    const { jobs } = options;
    const isMeant = (one: Manifest): boolean =>
      one.kind !== 'Job' || (typeof jobs === 'boolean' ? jobs : jobs.includes(serviceOf(one) ?? ''));
    this.existing = now.owned;
    this.manifests = content.manifests.filter(isMeant);
    this.present = now.manifests.filter(isMeant);
    this.leftBehind = selectChangedJobs(now.manifests, content.manifests).filter((one) => !isMeant(one));
    this.workloads = this.manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
    this.dependencies = resolveDependencies(this.workloads, content.dependencies);
    this.needed = new Set([...this.dependencies.values()].flat().map(({ name }) => name));
    const outdated = this.workloads.filter((one) => {
      const current = findSame(this.present, one);
      if (current === undefined) return true;
      const isSynced = options.only === undefined && hasSyncedFiles(findSame(now.owned, one));
      return isSynced || !haveSamePods(withRunningDigests(current, now.pods), one);
    });
    const outdatedNames = new Set(outdated.map(serviceOf));
    const followsOutdated = (one: Manifest): boolean =>
      this.dependenciesOf(one).some(({ name, restart }) => restart && outdatedNames.has(name));
    this.renewed = this.workloads.filter(
      (one) => outdated.includes(one) || followsOutdated(one) || options.replaced?.includes(serviceOf(one) ?? ''),
    );
    this.replaced = this.renewed.map((one) => serviceOf(one) ?? '');
    this.changed = this.manifests.filter((one) => {
      const current = findSame(this.present, one);
      return this.renewed.includes(one) || !current || !jsonEquals(describeSettings(current), describeSettings(one));
    });
    // Rollout histories may need Secrets and ConfigMaps, so the next `up` removes those.
    const gone = now.owned.filter(
      (one) => !hasData(one) && findSame(this.present, one) && !findSame(this.manifests, one),
    );
    this.removeFirst = selectBlocking(gone, this.renewed);
    this.removeLast = gone.filter((one) => !this.removeFirst.includes(one));
    this.objects = this.manifests.filter((one) =>
      isWorkload(one) ? !this.workloads.includes(one) && !this.isLeftAlone(one) : this.changed.includes(one),
    );
    this.planned = this.workloads.filter((one) => !this.isLeftAlone(one));
    this.services = this.planned.map((workload) => ({
      name: serviceOf(workload) ?? '',
      workload,
      dependencies: this.dependenciesOf(workload),
      start: () => this.start(workload),
    }));
  }

  /**
   * Rejects if the content must not or cannot run here, and changes nothing.
   * @param source names the content in the error, such as `release 3`
   */
  async checkContent(source: string): Promise<void> {
    const { objects, reporter } = this.session;
    const refuse = (reason: string) =>
      new UserError(`${source} ${reporter.escape(reason)}; choose another release, or use nestor compose up`);
    for (const manifest of this.manifests) {
      const { namespace, name } = manifest.metadata;
      // A copy of a namespace must not take the domains and ports of the original.
      if (namespace !== objects.namespace) throw refuse(`was made in the namespace ${namespace}`);
      // Members can edit a record, which an administrator then applies.
      const hasTeamName = manifest.kind === 'NetworkPolicy' && name.startsWith(teamNames.object);
      if (hasTeamName || isTeamPolicy(manifest)) throw refuse("would change a team's isolation");
    }
    const missing = new Set(
      (
        await Promise.all(
          [...this.renewed, ...this.changed.filter(isScheduled)].map((one) => this.findMissing(asJob(one))),
        )
      ).flat(),
    );
    if (missing.size > 0) throw refuse(`needs what has been deleted: ${[...missing].join(', ')}`);
  }

  /** @param source names the content, such as `release 3` */
  listRisks(source: string): Risk[] {
    return this.renewed.flatMap((workload) => {
      const service = serviceOf(workload) ?? '';
      const mounted = listStorage(findSame(this.present, workload) ?? workload);
      const left = mounted.filter((one) => !listStorage(workload).includes(one));
      if (left.length === 0) return [];
      return {
        name: nameRisk('unmount', service),
        harm: `In ${source}, ${service} does not mount ${left.join(', ')}, so it runs without the data that it has now`,
        safeWay: 'To keep the mount, undo the other changes in the files, and run nestor compose up',
      };
    });
  }

  /** Rejects with what the cluster would refuse halfway, and changes nothing. */
  async checkAdmission(): Promise<void> {
    const { objects } = this.session;
    const [{ quotas }] = await Promise.all([describeLimits(objects), ...this.changed.map((one) => objects.check(one))]);
    const { changed, existing, removeFirst, services } = this;
    await checkAdmission(objects, quotas, { changed, existing, removed: removeFirst, services, pods: this.now.pods });
  }

  describe(): ReleasePlan {
    const portChanges = findPortChanges(this.objects, this.existing, this.now.pods);
    const services = this.workloads.map((workload): ChangeFacts['services'][number] => {
      const action = this.chooseAction(workload);
      const failsRequests = !canRoll(workload) || portChanges.get(serviceOf(workload) ?? '') === false;
      return { workload, action, isUnavailable: action === 'replace' && failsRequests };
    });
    const existing = this.existing.map((one) => (isWorkload(one) ? withRunningDigests(one, this.now.pods) : one));
    return describeChanges({
      services,
      objects: this.objects,
      existing,
      gone: [...this.removeFirst, ...this.removeLast],
    });
  }

  async prepare(): Promise<void> {
    for (const job of this.leftBehind) await withdrawJob(this.session.objects, job);
  }

  async write(manifest: Manifest): Promise<void> {
    await (isWorkload(manifest) ? this.start(manifest) : this.session.objects.write(manifest));
  }

  verify(): Promise<void> {
    return requireOwnWrites(this.session.objects, this.workloads);
  }

  private async start(workload: Manifest) {
    const { objects } = this.session;
    const { stamp } = this.options;
    const live: LiveWorkload | undefined = findSame(this.existing, workload);
    if (hasStamp(live, stamp)) return 'updated';
    if (live && !this.changed.includes(workload)) {
      // The release has the versions of a Job's pods, also if the Job itself has no pins.
      const pins = pinImages((workload as Job).spec?.template)[pinAnnotation];
      const next = live.kind === 'Job' ? withStamp(withPinAnnotation(live, pins), stamp) : live;
      return (await startWorkload(objects, next)) ? 'started' : 'unchanged';
    }
    const next: Manifest & Deployment = withStamp(workload, stamp);
    const current: Deployment | undefined = findSame(this.present, workload);
    if (live && isStopped(live)) await objects.remove([live]);
    if (live && current?.spec && live.kind !== 'Job' && !this.renewed.includes(workload)) {
      await keepOldestPods(objects, live, next.spec?.replicas ?? 1);
      next.spec!.template = current.spec.template;
    } else {
      const metadata = next.spec?.template.metadata ?? {};
      if (!(live && isOtherRevision(live, workload)))
        metadata.annotations = { ...metadata.annotations, ...renewPods(workload) };
      if (this.workloads.includes(workload)) nameDomainPort(next, this.manifests);
    }
    return objects.write(next);
  }

  private chooseAction(workload: Manifest): ChangeFacts['services'][number]['action'] {
    const live = findSame(this.existing, workload);
    if (this.isLeftAlone(workload)) return 'keep';
    const hasEnded = live && (isStopped(live) || isConditionTrue((live as Job).status, 'Failed'));
    if (!this.changed.includes(workload)) return hasEnded ? 'start' : 'keep';
    if (workload.kind === 'Job') return 'run';
    if (live === undefined || isStopped(live)) return 'create';
    return this.renewed.includes(workload) ? 'replace' : 'update';
  }

  private isLeftAlone(workload: Manifest): boolean {
    const isOutside = this.options.only?.includes(serviceOf(workload)) === false && !this.changed.includes(workload);
    return isOutside || this.isSettledJob(workload);
  }

  /** Whether it is an unchanged Job that need not run again: it has completed, or has failed and holds up no service. */
  private isSettledJob(workload: Manifest): boolean {
    if (workload.kind !== 'Job' || this.changed.includes(workload)) return false;
    const { status } = findSame(this.existing, workload) as Job;
    const isNeeded = this.needed.has(serviceOf(workload) ?? '');
    return isConditionTrue(status, 'Complete') || (isConditionTrue(status, 'Failed') && !isNeeded);
  }

  private dependenciesOf(workload: Manifest): Startable['dependencies'] {
    return this.dependencies.get(workload) ?? [];
  }

  /** Lists the claims, external Secrets and ConfigMaps, and uploaded image versions that the workload needs and that no longer exist. */
  private async findMissing({ spec }: LiveWorkload): Promise<string[]> {
    const { objects } = this.session;
    const missing: string[] = [];
    for (const [kind, name] of (spec?.template.spec?.volumes ?? [])
      .map(namesByKind)
      .flatMap((one) => Object.entries(one))) {
      const source = { kind, metadata: { name } };
      if (name && !findSame(this.manifests, source) && !(await objects.find(kind, name)))
        missing.push(shownName(source));
    }
    for (const [image, id] of readPins(spec?.template)) {
      const key = { namespace: objects.namespace, name: objectNameOf(image) };
      const uploaded = await ignoring(objects.client.get(uploadedImages, key), 'NotFound');
      if (!uploaded?.spec.versions.some((version) => version.id === id)) missing.push(`${image} (${shortId(id)})`);
    }
    return missing;
  }
}

/**
 * Whether the template differs as it is. Its pods may then still run, as after a failed update that started beside them, and are kept.
 * Admission would move an unchanged annotation for versions to the latest uploads.
 */
function isOtherRevision(live: LiveWorkload, wanted: LiveWorkload): boolean {
  const [before = {}, after = {}] = [live, wanted].map(({ spec }) => spec?.template.metadata?.annotations);
  const hasOwnPins = after[pinAnnotation] === undefined || after[pinAnnotation] !== before[pinAnnotation];
  return (
    live.kind === 'Deployment' && !isStopped(live) && plannedRevision(live) !== plannedRevision(wanted) && hasOwnPins
  );
}

/** For each workload, the dependencies of all its services, by the services that own their pods. */
function resolveDependencies(
  workloads: readonly Manifest[],
  declared: RecordContent['dependencies'],
): Map<Manifest, Startable['dependencies']> {
  const owners = new Map(workloads.flatMap((one) => servicesIn(one).map((name) => [name, serviceOf(one)] as const)));
  const resolve = (workload: Manifest) =>
    servicesIn(workload)
      .flatMap((name) => declared[name] ?? recordedDependencies(workload))
      .map((one) => ({ ...one, name: owners.get(one.name) ?? one.name }))
      .filter(({ name }) => name !== serviceOf(workload));
  return new Map(workloads.map((workload) => [workload, resolve(workload)]));
}

function findSame<T extends LiveObject>(objects: readonly T[], wanted: LiveObject): T | undefined {
  return objects.find((one) => objectId(one) === objectId(wanted));
}

/** Everything except the pods. The digest stands for the labels and annotations. Only some clients give the items of a list an `apiVersion`. */
function describeSettings(object: LiveWorkload): unknown {
  return { ...object, apiVersion: null, metadata: writtenDigest(object), spec: { ...object.spec, template: null } };
}
