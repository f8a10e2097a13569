import { type Deployment, type Job } from '#api';
import { type Manifest, objectId } from '#compose';
import { imageNamesOf, objectNameOf, pinAnnotation, readPins, shortId, uploadedImages } from '#images/pins';
import { ignoring, isConditionTrue, jsonEquals, UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { hostPortsOf } from '#pods';
import { teamNames } from '#teams';
import { recordedDependencies } from '../control/lifecycle';
import { inStopOrder, namesByKind, servicesIn, uses } from '../control/removal';
import { describePods, hasData, type Snapshot, takeSnapshot } from '../control/snapshot';
import { ServiceStarter } from '../control/start-services';
import { canRoll, isStopped, keepOldestPods, startWorkload } from '../control/workload-control';
import { recordNodePaths } from '../state/node-paths';
import { Observer } from '../state/observer';
import { isClaim, isWorkload, type LiveObject, serviceOf, shownName, writtenDigest } from '../state/project-objects';
import { listReleases, readRelease, type Release, type ReleaseContent } from '../state/releases';
import { pinImages, renewPods, withPinAnnotation } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { planDialog, type Session } from '../state/session';
import { describeLimits } from '../state/target';
import { checkAdmission } from './admission';
import { formatImages, requireOwnWrites, withRelease } from './record-release';

export interface RollbackOptions extends PlanFlags {
  /** Default: the last deployed release before what runs now, or the target of a rollback that has just failed. */
  readonly release?: number;
  /** False: Jobs stay as they are. */
  readonly jobs?: boolean;
  /** Seconds. */
  readonly waitTimeout: number;
}

/** Reports its plan, and returns the whole project to a release, as a new release. Needs no file, writes no claim, and can be repeated. */
export function rollback(session: Session, options: RollbackOptions): Promise<void> {
  const { objects, reporter } = session;
  return runPlan(planDialog(session), options, {
    collect: () => collectRollback(session, options),
    plan: ({ release, steps, liveDigest }) => ({
      kind: 'compose-rollback',
      lines: [
        `Rollback of ${objects.project} to release ${release.number} of ${release.time}:`,
        ...steps.describe().map((line) => `  ${line}`),
        'Volumes keep their data, so migrations of a database are not undone.',
      ].map((line) => reporter.escape(line)),
      reliesOn: { from: liveDigest, to: release.digest },
    }),
    apply: async (_, { release, steps, dependencies }) => {
      const observer = new Observer(session, options.waitTimeout * 1000);
      await withRelease(session, { command: `rollback ${release.number}`, dependencies }, () => steps.apply(observer));
    },
  });
}

async function collectRollback(session: Session, options: RollbackOptions) {
  const { objects } = session;
  const [releases, now] = await Promise.all([listReleases(objects), takeSnapshot(objects)]);
  const last = releases.at(-1);
  const earlier = last?.digest === now.digest ? releases.slice(0, -1) : releases;
  const unfinished = last?.status === 'failed' && Number(/^rollback (\d+)$/.exec(last.command)?.[1]);
  const wanted = options.release ?? (unfinished || earlier.findLast(({ status }) => status === 'deployed')?.number);
  const release = releases.find(({ number }) => number === wanted);
  if (release === undefined)
    throw new UserError(
      `${objects.project} has no release ${wanted ?? 'to return to'} in the namespace ${objects.namespace}; see nestor compose releases`,
    );
  const { manifests, dependencies } = await readRelease(objects, release);
  const isMeant = ({ kind }: Manifest): boolean => options.jobs !== false || kind !== 'Job';
  const content = { dependencies, manifests: manifests.filter(isMeant) };
  const steps = new RollbackSteps(session, content, { ...now, manifests: now.manifests.filter(isMeant) });
  await steps.check(release);
  return { release, steps, dependencies, liveDigest: now.digest };
}

class RollbackSteps {
  /** Without port forwarders. */
  private readonly services: readonly Manifest[];
  /** The services that get new pods. */
  private readonly replaced: readonly Manifest[];
  private readonly changed: readonly Manifest[];
  private readonly gone: readonly LiveObject[];
  /** The workloads of `gone` that hold ports or volumes. The others serve until their successors run. */
  private readonly goneFirst: readonly LiveObject[];

  constructor(
    private readonly session: Session,
    private readonly content: ReleaseContent,
    private readonly now: Snapshot,
  ) {
    const { manifests } = content;
    const differs = (one: Manifest, read: (object: LiveObject) => unknown): boolean => {
      const current = findSame(now.manifests, one);
      return current === undefined || !jsonEquals(read(current), read(one));
    };
    this.services = manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
    const outdated = this.services.filter((one) => differs(one, describePods));
    const followsOutdated = (one: Manifest): boolean =>
      this.dependenciesOf(one).some(({ name, restart }) => restart && outdated.map(serviceOf).includes(name));
    this.replaced = this.services.filter((one) => outdated.includes(one) || followsOutdated(one));
    this.changed = manifests.filter((one) => this.replaced.includes(one) || differs(one, describeSettings));
    // Rollout histories may need Secrets and ConfigMaps, so the next `up` removes those.
    this.gone = now.owned.filter((one) => !hasData(one) && findSame(now.manifests, one) && !findSame(manifests, one));
    const claims = now.owned.filter((claim) => isClaim(claim) && this.replaced.some((one) => uses(one, claim)));
    this.goneFirst = this.gone.filter(isWorkload).filter((one: LiveWorkload) => {
      const { template = {} } = one.spec ?? {};
      return template.spec?.hostNetwork || hostPortsOf(template).length > 0 || claims.some((claim) => uses(one, claim));
    });
  }

  /** Rejects with what would fail halfway, and changes nothing. */
  async check({ number, status }: Release): Promise<void> {
    const { objects, reporter } = this.session;
    const refuse = (reason: string) =>
      new UserError(`release ${number} ${reporter.escape(reason)}; choose another release, or use nestor compose up`);
    for (const { metadata } of this.content.manifests) {
      // A copy of a namespace must not take the domains and ports of the original.
      if (metadata.namespace !== objects.namespace) throw refuse(`was made in the namespace ${metadata.namespace}`);
      // Members can edit a release, which an administrator then applies.
      if (metadata.labels?.[teamNames.policyLabel] !== undefined) throw refuse("would change a team's isolation");
    }
    const missing = new Set((await Promise.all(this.replaced.map((one) => this.findMissing(one)))).flat());
    if (missing.size > 0) throw refuse(`needs what has been deleted: ${[...missing].join(', ')}`);
    for (const manifest of this.changed) await objects.check(manifest);
    const ending = [...this.now.owned.filter((one) => findSame(this.changed, one)), ...this.goneFirst];
    await checkAdmission(objects, (await describeLimits(objects)).quotas, this.changed, () => ending);
    if (status === 'failed') reporter.warn(undefined, `release ${number} failed when it was made`);
  }

  describe(): string[] {
    const others = this.changed.filter((one) => !this.services.includes(one));
    return [
      ...this.services.map((one) => `${serviceOf(one)} ${this.describeService(one)}`),
      ...others.map((one) => `${shownName(one)} is restored`),
      ...this.gone.map(
        (one) =>
          `${shownName(one)} is removed${this.goneFirst.includes(one) ? ' first, to free its ports or volumes' : ''}`,
      ),
    ];
  }

  async apply(observer: Observer): Promise<void> {
    const { objects, reporter } = this.session;
    const remove = async (gone: readonly LiveObject[]): Promise<void> => {
      await objects.remove(gone);
      for (const object of gone) observer.say(`Removed ${shownName(object)}`);
    };
    await recordNodePaths(this.session, this.now.owned);
    await remove(this.goneFirst);
    // A domain may return to another service, which must run first.
    const routes = this.changed.filter(({ kind }) => kind === 'Ingress');
    for (const one of this.changed) if (!isWorkload(one) && !routes.includes(one)) await objects.write(one);
    for (const one of this.content.manifests)
      if (isWorkload(one) && !this.services.includes(one)) await this.start(one);
    const startable = this.services
      .filter((one) => !this.isSettledJob(one))
      .map((workload) => ({
        name: serviceOf(workload) ?? '',
        workload,
        dependencies: this.dependenciesOf(workload),
        start: () => this.start(workload),
      }));
    await new ServiceStarter(startable, objects, observer, { warn: reporter.warn, goal: 'healthy' }).run();
    await requireOwnWrites(objects, this.services);
    for (const route of routes) {
      await this.waitForBackend(route);
      await objects.write(route);
    }
    const rest = this.gone.filter((one) => !this.goneFirst.includes(one));
    await remove(rest.filter(({ kind }) => kind === 'Ingress'));
    for (const group of inStopOrder(rest.filter(isWorkload))) await remove(group);
    await remove(rest.filter((one) => one.kind !== 'Ingress' && !isWorkload(one)));
    observer.endWaiting();
  }

  /** A service without a health check has started before it listens. */
  private async waitForBackend(route: Manifest): Promise<void> {
    const { objects } = this.session;
    const backend = this.services.find((one) => one.kind === 'Deployment' && serviceOf(one) === serviceOf(route));
    if (backend === undefined) return;
    await objects.waitUntil(shownName(backend), 'ready', async () => {
      const { spec, status } = ((await objects.find(backend.kind, backend.metadata.name)) ?? {}) as Deployment;
      return spec?.replicas === 0 || Boolean(status?.readyReplicas);
    });
  }

  private async start(workload: Manifest) {
    const { objects } = this.session;
    const live: LiveWorkload | undefined = findSame(this.now.owned, workload);
    if (live && !this.changed.includes(workload)) {
      // The release has the versions of a Job's pods, also if the Job itself has no pins.
      const pinned =
        live.kind === 'Job'
          ? withPinAnnotation(live, pinImages((workload as Job).spec?.template)[pinAnnotation])
          : live;
      return (await startWorkload(objects, pinned)) ? 'started' : 'unchanged';
    }
    const next: Manifest & Deployment = structuredClone(workload);
    const metadata = next.spec?.template.metadata ?? {};
    if (live && isStopped(live)) await objects.remove([live]);
    if (live && live.kind !== 'Job' && !this.replaced.includes(workload)) {
      await keepOldestPods(objects, live, next.spec?.replicas ?? 1);
      metadata.annotations = live.spec?.template.metadata?.annotations;
    } else metadata.annotations = { ...metadata.annotations, ...renewPods(workload) };
    return objects.write(next);
  }

  private describeService(workload: Manifest & LiveWorkload): string {
    const live = findSame(this.now.owned, workload);
    if (this.isSettledJob(workload)) return 'is unchanged';
    const hasEnded = live && (isStopped(live) || isConditionTrue((live as Job).status, 'Failed'));
    if (!this.changed.includes(workload)) return hasEnded ? 'starts again' : 'is unchanged';
    const { template } = workload.spec ?? {};
    const isPulled = template?.spec?.containers.some(({ imagePullPolicy }) => imagePullPolicy === 'Always');
    const mayBeNewer = isPulled && imageNamesOf(template?.spec).some((image) => !readPins(template).has(image));
    const images = `${formatImages(workload)}${mayBeNewer ? ' as its registry has it now' : ''}`;
    if (workload.kind === 'Job') return `runs again with ${images}`;
    if (live === undefined || isStopped(live)) return `starts with ${images}`;
    if (!this.replaced.includes(workload)) return 'gets its former replicas and update settings';
    // A Service switches to its former ports before the pods do.
    const movesPorts = this.changed.some((one) => one.kind === 'Service' && serviceOf(one) === serviceOf(workload));
    if (canRoll(workload) && movesPorts) return `is replaced with ${images}; requests to changed ports fail meanwhile`;
    return `is replaced with ${images}, and ${canRoll(workload) ? 'keeps serving' : 'is unavailable'} meanwhile`;
  }

  /** Whether it is an unchanged Job that need not run again: it has completed, or has failed and holds up no service. */
  private isSettledJob(workload: Manifest): boolean {
    if (workload.kind !== 'Job' || this.changed.includes(workload)) return false;
    const { status } = findSame(this.now.owned, workload) as Job;
    const needed = this.services.flatMap((one) => this.dependenciesOf(one).map(({ name }) => name));
    const isNeeded = needed.includes(serviceOf(workload) ?? '');
    return isConditionTrue(status, 'Complete') || (isConditionTrue(status, 'Failed') && !isNeeded);
  }

  private dependenciesOf(workload: Manifest) {
    const { dependencies } = this.content;
    const findOwner = (name: string) => serviceOf(this.services.find((one) => servicesIn(one).includes(name)) ?? {});
    return servicesIn(workload)
      .flatMap((name) => dependencies[name] ?? recordedDependencies(workload))
      .map((one) => ({ ...one, name: findOwner(one.name) ?? one.name }))
      .filter(({ name }) => name !== serviceOf(workload));
  }

  /** The claims, external files and versions of uploaded images that a workload would wait for in vain. */
  private async findMissing({ spec }: LiveWorkload): Promise<string[]> {
    const { objects } = this.session;
    const missing: string[] = [];
    for (const [kind, name] of (spec?.template.spec?.volumes ?? [])
      .map(namesByKind)
      .flatMap((one) => Object.entries(one))) {
      const source = { kind, metadata: { name } };
      if (name && !findSame(this.content.manifests, source) && !(await objects.find(kind, name)))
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

function findSame<T extends LiveObject>(objects: readonly T[], wanted: LiveObject): T | undefined {
  return objects.find((one) => objectId(one) === objectId(wanted));
}

/** Everything except the pods. The digest stands for the labels and annotations. */
function describeSettings(object: LiveWorkload): unknown {
  return { ...object, metadata: writtenDigest(object), spec: { ...object.spec, template: null } };
}
