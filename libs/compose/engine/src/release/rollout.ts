// Runs the steps of a rollout. Each step can be repeated, so a new leader goes on from the saved progress.
import { type CronJob, type Deployment, resources } from '#api';
import { type Manifest, objectId } from '#compose';
import { type RolloutProgress } from '#compose/releases';
import { formatTime, UserError } from '#machinery';
import { findPortChanges, hostsOf, toInterimRoute } from '../control/handover';
import { inStopOrder } from '../control/removal';
import { type Goal } from '../control/start-order';
import { ServiceStarter, type Startable } from '../control/start-services';
import { recordNodePaths } from '../state/node-paths';
import { Observer } from '../state/observer';
import { hasPods, isScheduled, isWorkload, type LiveObject, serviceOf, shownName } from '../state/project-objects';
import { type ApiSession } from '../state/session';
import { type Action, listStarted, listSteps, nextAction, withState } from './steps';

/** A release that goes on under a new leader gets at least this long to see its services again. */
const LEAST_WAIT_MS = 60_000;

/** The difference between what a release wants and what runs. It is computed anew whenever a rollout begins or goes on. */
export interface Rollout {
  readonly existing: readonly LiveObject[];
  /** See `RolloutProgress.replaced`. */
  readonly replaced: readonly string[];
  /** Former workloads that hold ports or volumes, and must be deleted before the new ones start. */
  readonly removeFirst: readonly LiveObject[];
  /** Former objects that are deleted only after all new services are ready. */
  readonly removeLast: readonly LiveObject[];
  /** The manifests other than the services' workloads, such as Services, Secrets and Ingresses. */
  readonly objects: readonly Manifest[];
  readonly services: readonly Startable[];
  /** The workloads of `services`, with the digests and versions that their pods will have. */
  readonly planned: readonly Manifest[];
  readonly goal: Goal;
  /** Called before any object is removed or written. It must be repeatable. */
  prepare?(): Promise<void>;
  write(manifest: Manifest): Promise<void>;
  fillVolumes?(observer: Observer): Promise<void>;
  /** Rejects if the rollout has failed although its services are ready. */
  verify(): Promise<void>;
  /** Rejects if a LoadBalancer Service gets no address. Called after the former Services have freed their ports. */
  verifyPorts?(observer: Observer): Promise<void>;
}

export interface RolloutRun {
  /** The saved progress of a rollout that is resumed. Absent for a new rollout. */
  readonly progress?: RolloutProgress;
  readonly waitMs: number;
  readonly save?: (progress: RolloutProgress) => Promise<void>;
  /** Called before all else. Its time does not count towards `waitMs`. */
  readonly takeSnapshots?: () => Promise<void>;
}

export async function runRollout(session: ApiSession, rollout: Rollout, run: RolloutRun): Promise<void> {
  const { clock } = session.objects;
  const services = rollout.services.map(({ name }) => name);
  let progress = run.progress ?? {
    startedAt: formatTime(clock.now()),
    replaced: rollout.replaced,
    steps: listSteps(services, run.takeSnapshots !== undefined),
  };
  const mark = (action: Action, state: 'Running' | 'Done', service?: string): Promise<void> | undefined => {
    progress = withState(progress, action, state, service);
    return run.save?.(progress);
  };
  if (nextAction(progress) === 'snapshot') {
    await mark('snapshot', 'Running');
    await run.takeSnapshots?.();
    progress = { ...progress, startedAt: formatTime(clock.now()) };
    await mark('snapshot', 'Done');
  }
  const spentMs = run.progress === undefined ? 0 : clock.now() - Date.parse(progress.startedAt);
  const observer = new Observer(session, run.waitMs, Math.min(spentMs, Math.max(0, run.waitMs - LEAST_WAIT_MS)));
  const steps = new RolloutSteps(session, rollout, observer);
  const perform: Partial<Record<Action, () => Promise<void>>> = {
    remove: () => steps.removeFirst(),
    write: () => steps.write(),
    start: () =>
      new ServiceStarter(rollout.services, session.objects, observer, {
        goal: rollout.goal,
        note: session.reporter.note,
        alreadyStarted: listStarted(progress),
        onProgress: async (service, state) => mark('start', state, service),
      }).run(),
    finish: () => steps.finish(),
  };
  let action = nextAction(progress);
  while (action !== undefined) {
    if (action !== 'start') await mark(action, 'Running');
    await perform[action]?.();
    await mark(action, 'Done');
    action = action === 'start' ? 'finish' : nextAction(progress);
  }
  observer.endWaiting();
}

class RolloutSteps {
  constructor(
    private readonly session: ApiSession,
    private readonly rollout: Rollout,
    private readonly observer: Observer,
  ) {}

  async removeFirst(): Promise<void> {
    await recordNodePaths(this.session, this.rollout.existing);
    await this.rollout.prepare?.();
    await this.remove(this.rollout.removeFirst);
  }

  async write(): Promise<void> {
    const interim = await this.findInterimRoutes();
    for (const manifest of this.rollout.objects.filter((one) => !this.isHeldBack(one)))
      await this.rollout.write(interim.get(manifest) ?? manifest);
    await this.rollout.fillVolumes?.(this.observer);
  }

  async finish(): Promise<void> {
    const { objects, existing } = this.rollout;
    await this.rollout.verify();
    const isNew = (one: Manifest): boolean => !existing.some((live) => objectId(live) === objectId(one));
    // A domain that moves has its new Ingress before it loses the old one.
    const routes = objects.filter((one) => this.isHeldBack(one)).sort((a, b) => Number(isNew(b)) - Number(isNew(a)));
    for (const route of routes) {
      const servedByOthers = hostsOf(existing.filter((live) => serviceOf(live) !== serviceOf(route)));
      if (hostsOf([route]).some((host) => servedByOthers.includes(host))) await this.waitForBackend(route);
      await this.rollout.write(route);
      if (isScheduled(route)) this.reportSchedule(route);
    }
    for (const manifest of objects.filter((one) => toInterimRoute(one) !== undefined))
      await this.rollout.write(manifest);
    await this.removeLast().catch(async (error: unknown) => {
      // The new version serves, so a former pod on a dead machine is no reason to go back.
      if (!(error instanceof UserError)) throw error;
      // That pod must not keep the other former services running, or their ports open. It keeps its policies.
      await this.session.objects.delete(this.rollout.removeLast.filter(({ kind }) => kind !== 'NetworkPolicy'));
      this.session.reporter.note(undefined, `${error.message}; it goes when its machine responds`);
    });
    await this.rollout.verifyPorts?.(this.observer);
  }

  private reportSchedule(cronJob: Manifest & Partial<CronJob>): void {
    const { schedule, timeZone } = cronJob.spec ?? {};
    this.observer.say(`Job ${serviceOf(cronJob)} runs on the schedule ${schedule} (${timeZone})`);
  }

  private async removeLast(): Promise<void> {
    const { removeLast } = this.rollout;
    await this.remove(removeLast.filter(({ kind }) => kind === 'Ingress' || kind === 'CronJob'));
    for (const group of inStopOrder(removeLast.filter(isWorkload))) await this.remove(group);
    // Policies go last, so that no pod is unprotected.
    await this.remove(removeLast.filter((one) => one.kind !== 'Ingress' && !hasPods(one)));
  }

  /**
   * A domain may pass to another service, which must run first. A first Ingress comes at once, so that its certificate is ordered.
   * A scheduled service may need the migrations of this release.
   */
  private isHeldBack({ kind }: Manifest): boolean {
    return kind === 'CronJob' || (kind === 'Ingress' && this.rollout.existing.some((one) => one.kind === 'Ingress'));
  }

  private async findInterimRoutes(): Promise<Map<Manifest, Manifest | undefined>> {
    const { objects, existing } = this.rollout;
    if (findPortChanges(objects, existing, []).size === 0) return new Map();
    const changes = findPortChanges(objects, existing, await this.session.objects.list(resources.pods));
    const handedOver = objects.filter((one) => changes.get(serviceOf(one) ?? '') === true);
    return new Map(handedOver.map((one) => [one, toInterimRoute(one)]));
  }

  /** A service without a health check has started before it listens. */
  private async waitForBackend(route: Manifest): Promise<void> {
    const { objects } = this.session;
    const workloads = this.rollout.services.flatMap(({ workload, start }) => (start ? [workload] : []));
    const backend = workloads.find((one) => one.kind === 'Deployment' && serviceOf(one) === serviceOf(route));
    if (backend === undefined) return;
    await objects.waitUntil(shownName(backend), 'ready', async () => {
      const { spec, status } = ((await objects.find(backend.kind, backend.metadata?.name)) ?? {}) as Deployment;
      return spec?.replicas === 0 || Boolean(status?.readyReplicas);
    });
  }

  private async remove(gone: readonly LiveObject[]): Promise<void> {
    await this.session.objects.remove(gone);
    for (const object of gone) this.observer.say(`Removed ${shownName(object)}`);
  }
}
