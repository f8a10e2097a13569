import { type ResourceQuota } from '#api';
import {
  checkOneOffPorts,
  convertProject,
  isDeployed,
  type Manifest,
  objectId,
  type Plan,
  type ProjectContext,
  ServiceContext,
  type ServicePlan,
  type Target,
  throwAll,
} from '#compose';
import { type Pins } from '#images/pins';
import { type DeepReadonly, jsonEquals, UserError } from '#machinery';
import { checkFreeDomains, keepCertificates, selectBlocking } from '../control/handover';
import { locateInWorktree } from '../state/worktrees';
import { ensureNamespace } from '../state/namespace';
import { type LivePod } from '../state/pod-state';
import { isClaim, isCurrent, isWorkload, type LiveObject, type ProjectObjects } from '../state/project-objects';
import { withPinAnnotation, withRevisions } from '../state/revisions';
import { checkFreePorts } from '../state/target';
import { checkAdmission, QuotaError } from './admission';
import { type BuiltImages } from './build-images';
import { Convergence } from './convergence';
import { selectOrphans } from './gone-objects';
import { findVisiblePasswordRisks, listPasswords } from './passwords';
import { saltOf, withPrivateValues } from './private-values';
import { type UpRequest, withoutDependencies, withoutNetworkObjects } from './up-flags';

interface PlanRequest extends ProjectContext {
  readonly objects: ProjectObjects;
  /** For a copy, which gets the external objects of its original later. */
  readonly original?: ProjectObjects;
  readonly existing: readonly LiveObject[];
  readonly pods: readonly LivePod[];
  readonly target: Target & { readonly quotas: readonly DeepReadonly<ResourceQuota>[]; readonly hasNamespace: boolean };
  readonly request: UpRequest;
  readonly findGone: (plan: Plan) => LiveObject[];
}

/** Plans an `up`, and finds what would fail before anything that runs is changed. `up` plans again when it knows the images. */
export class Planner {
  /** Whether the services that are gone must end before others start. Otherwise a renamed service keeps serving until then. */
  removesFirst: boolean;
  private checked: Manifest[] = [];
  /** The objects of the previous conversion. The next one reuses their salts, so that new Secrets keep their names. */
  private converted: readonly Manifest[] = [];
  private pins: Pins = new Map();

  constructor(private readonly given: PlanRequest) {
    const { target, request } = given;
    this.removesFirst = !isDeployed(target) || request.abortOnContainerExit === true;
  }

  async plan(images: BuiltImages, fromImages?: Partial<Target>): Promise<Plan> {
    const plan = this.convert(images, fromImages);
    await this.check(plan);
    return plan;
  }

  convert({ imageIds, pins }: BuiltImages, fromImages?: Partial<Target>): Plan {
    this.pins = pins;
    const { project, target, note, request } = this.given;
    const { oneOff, named } = request;
    if (target.forbidsHost && project.services[oneOff ?? '']?.ports?.length)
      throw new UserError(
        'run cannot publish ports, because the namespace forbids host ports; use kubectl port-forward',
      );
    if (oneOff !== undefined) checkOneOffPorts(new ServiceContext({ project, target, note }, oneOff));
    let plan = convertProject({ project, note, target: { ...target, ...fromImages } });
    if (isDeployed(target)) plan = this.withSecrets(plan, imageIds);
    if (oneOff !== undefined) plan = withoutNetworkObjects(plan, oneOff);
    if (request.deps === false && named.length > 0) plan = withoutDependencies(plan, named);
    plan = { ...plan, services: withRevisions(plan.services, imageIds) };
    keepCertificates(plan.objects, this.given.existing);
    this.converted = plan.objects;
    return plan;
  }

  /** An older version has started these services, and they stay as they are. */
  noteVisibleValues({ services }: Plan): void {
    const { target, note } = this.given;
    if (!isDeployed(target)) return;
    const problem = 'an older version has started it, so viewers can read its variables and copied files';
    for (const one of services)
      if (!one.objects.some(saltOf) && withPrivateValues(one, [], new Map()) !== one)
        note(undefined, `services.${one.name}: ${problem}; down and up move them to Secrets`);
  }

  /** A service that an older version has started keeps its containers until it changes, because they may have data. */
  private withSecrets(plan: Plan, imageIds: ReadonlyMap<string, string>): Plan {
    const { project, existing, request } = this.given;
    const passwords = listPasswords(project);
    const replaced = this.selectReplaced(withRevisions(plan.services, imageIds)).map(({ name }) => name);
    const countVisible = ({ workload }: ServicePlan): number => findVisiblePasswordRisks(passwords, [workload]).length;
    const services = plan.services.map((service) => {
      if (service.name === request.oneOff) return withPrivateValues(service, [], passwords);
      const moved = withPrivateValues(service, [...existing, ...this.converted], passwords);
      // Without variables, a deployed service has no Secret either, so it equals the conversion also if its command has a password.
      const hidesPassword = countVisible(moved) < countVisible(service);
      return replaced.includes(service.name) || hidesPassword ? moved : service;
    });
    const needed = services.flatMap(({ objects }) => objects);
    const kept = plan.objects.filter((one) => one.kind !== 'ConfigMap' || needed.map(objectId).includes(objectId(one)));
    return { ...plan, services, objects: [...kept, ...needed.filter(saltOf)] };
  }

  private selectReplaced(services: Plan['services']): Plan['services'] {
    const { objects, existing, request } = this.given;
    const convergence = new Convergence(objects, { services, existing, pins: this.pins, flags: request });
    return services.filter((service) => convergence.replaces(service));
  }

  /** Without a top-level `name`, each worktree is a project of its own, with the same ports. */
  private adviseCopy(): string[] {
    const { project, original, target } = this.given;
    const isSecondWorktree = original === undefined && locateInWorktree(project.directory) !== undefined;
    return isSecondWorktree && target.isServer !== true ? ['To run this worktree on free ports, add --copy NAME.'] : [];
  }

  private async check(plan: Plan): Promise<void> {
    const { objects, target, existing } = this.given;
    const manifests = [...plan.objects, ...plan.services.map(({ workload }) => workload)];
    if (jsonEquals(manifests, this.checked)) return;
    if (this.given.request.oneOff === undefined)
      checkFreeDomains(plan.objects, selectOrphans(this.given.project, existing, this.given.findGone(plan)));
    if (target.local !== undefined && target.isSimulated !== true)
      await checkFreePorts(objects, manifests, this.given.note, this.adviseCopy());
    // Without the namespace, the cluster can check nothing.
    if (!target.hasNamespace && this.given.request.dryRun === true) return;
    if (!target.hasNamespace) await ensureNamespace(objects, plan.namespace);
    const found = await Promise.all(
      plan.externals.map(
        async ({ kind, name }) => (await objects.find(kind, name)) ?? this.given.original?.find(kind, name),
      ),
    );
    throwAll(plan.externals.filter((_, index) => found[index] === undefined).map(({ error }) => error));
    const isUnchanged = (one: Manifest) =>
      existing.some((live) => objectId(live) === objectId(one) && isCurrent(live, one));
    const changed = manifests.filter((one) => !isUnchanged(one));
    const checks = [
      ...(isDeployed(target) ? [this.checkAdmission(plan, manifests)] : []),
      ...changed.map((one) => objects.check(withOwnPins(one))),
    ];
    for (const result of await Promise.allSettled(checks)) if (result.status === 'rejected') throw result.reason;
    this.checked = manifests;
  }

  private async checkAdmission(plan: Plan, manifests: readonly Manifest[]): Promise<void> {
    const { objects, existing, target, pods, findGone } = this.given;
    const liveOf = (manifest: Manifest) => existing.filter((one) => objectId(one) === objectId(manifest));
    const replaced = new Set<Manifest>(this.selectReplaced(plan.services).map(({ workload }) => workload));
    const isKept = (one: Manifest): boolean => liveOf(one).some((live) => isCurrent(live, one));
    const written = manifests.filter((one) => replaced.has(one) || !isKept(one));
    // An undeleted claim is not among `existing`, but the quota counts it already.
    const adopted = await Promise.all(
      written.map(async (one) => isClaim(one) && objects.find(one.kind, one.metadata.name)),
    );
    const changed = written.filter((_, index) => !adopted[index]);
    const gone = findGone(plan).filter(isWorkload);
    const check = (removed: readonly LiveObject[]): Promise<void> =>
      checkAdmission(objects, target.quotas, { changed, existing, removed, services: plan.services, pods });
    const blocking = this.removesFirst ? gone : selectBlocking(gone, [...replaced]);
    try {
      await check(blocking);
    } catch (error) {
      if (!(error instanceof QuotaError) || blocking.length === gone.length) throw error;
      await check(gone);
      this.removesFirst = true;
    }
  }
}

/** A rollout names the versions of its uploaded images itself. Without the annotation, admission would warn the dry run of the latest uploads. */
function withOwnPins(manifest: Manifest): Manifest {
  return ['Deployment', 'DaemonSet'].includes(manifest.kind) ? (withPinAnnotation(manifest, '') as Manifest) : manifest;
}
