// Runs the `pre_start` hooks of a service as Docker does: once, in `up`, and only if no replica keeps running.
import { type Container, type Deployment, type NetworkPolicy, resources } from '#api';
import { labelValue, type Manifest, unhealthyAfterAnnotation } from '#compose';
import { isPodTerminal, runOnceAnnotation } from '#pods';
import { isHookUnderWay, listContainerStatuses, listPreStartHooks, preStartRole } from '../control/hooks';
import { createLonePod } from '../control/lone-pod';
import { isStopped, listPods } from '../control/workload-control';
import { addDigests } from '../state/image-facts';
import { type Observer, ServiceFailure } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { digestAnnotation, type LiveObject, serviceOf, shownName, writtenDigest } from '../state/project-objects';
import { dependsOnAnnotation, hasStamp, withStamp } from '../state/revisions';
import { failureOf, type LiveWorkload } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { type Convergence } from '../up/convergence';
import { type FilesContent, type PlannedService } from '../up/files-content';

const stoppedAnnotation = 'compose.nestor.dev/stopped';

type HookPod = LivePod & LiveObject;

export interface HookedRollout {
  readonly session: ApiSession;
  readonly content: Pick<FilesContent, 'objects' | 'flags'>;
  readonly convergence: Convergence;
  /** See `hasStamp`. */
  readonly stamp?: string;
}

/** `Convergence.apply`, after the service's hooks. It can be repeated with the same stamp. Rejects with `ServiceFailure` if a hook fails. */
export async function applyAfterHooks(
  rollout: HookedRollout,
  service: PlannedService,
  observer: Observer,
): ReturnType<Convergence['apply']> {
  const hasHooks = listPreStartHooks(service.workload.spec?.template.spec).length > 0;
  const pod = hasHooks ? await new PreStart(rollout, service, observer).run() : undefined;
  const change = await rollout.convergence.apply(service);
  // Until here, the pod tells a rollout that goes on that the hooks have run.
  if (pod !== undefined) await rollout.session.objects.remove([pod]);
  return change;
}

class PreStart {
  private readonly podName: string;

  constructor(
    private readonly rollout: HookedRollout,
    private readonly service: PlannedService,
    private readonly observer: Observer,
  ) {
    this.podName = `${service.workload.metadata.name}-pre-start`;
  }

  /** Resolves with the pod in which the hooks have succeeded. Undefined if they are not due. */
  async run(): Promise<HookPod | undefined> {
    const { session, stamp } = this.rollout;
    const { kind, metadata } = this.service.workload;
    const live: LiveWorkload | undefined = await session.objects.find(kind, metadata.name);
    const earlier: HookPod | undefined = await session.objects.find('Pod', this.podName);
    const isOwn = earlier !== undefined && hasStamp(earlier, stamp) && !earlier.spec?.schedulingGates?.length;
    if (hasStamp(live, stamp)) return isOwn ? earlier : undefined;
    if (isOwn) return this.requireSuccess(earlier);
    const isDue = await this.isDue(live);
    const isStarted = isDue || (live !== undefined && isStopped(live));
    // `run` can meet the hook of another command, which may be in the middle of a migration.
    if (isStarted && earlier !== undefined && isHookUnderWay(earlier)) await this.waitForEnd(earlier);
    if (!isDue) return undefined;
    if (earlier !== undefined) await session.objects.remove([earlier]);
    if (live !== undefined) await this.stopReplicas(live);
    this.observer.say(`Service ${this.service.name} runs pre_start`);
    return this.requireSuccess(await this.createPod());
  }

  private async isDue(live: LiveWorkload | undefined): Promise<boolean> {
    const { service } = this;
    const { session, content, convergence } = this.rollout;
    const { spec } = service.workload as { spec?: { replicas?: number; parallelism?: number } };
    if ((spec?.replicas ?? spec?.parallelism) === 0) return false;
    if (live === undefined) return true;
    if (content.flags.leavesDeployed) return false;
    if (live.kind === 'Job') return !convergence.keepsRunningJob(service, await session.objects.list(resources.pods));
    const hasNoReplicas = (live as Deployment).spec?.replicas === 0;
    return hasNoReplicas || !['keep', 'update'].includes(convergence.chooseAction(service));
  }

  /**
   * A version that must not run beside its successor must not run beside the successor's hooks either. It counts as stopped until they
   * have succeeded, so that `ps`, `why` and `start` know of it also if this command ends early.
   */
  private async stopReplicas(live: LiveWorkload): Promise<void> {
    const { objects } = this.rollout.session;
    const isRecreated = (this.service.workload as Deployment).spec?.strategy?.type === 'Recreate';
    if (isStopped(live) || !(isRecreated || live.kind === 'Job')) return;
    if (live.kind === 'Job' && !this.rollout.convergence.replaces(this.service)) return;
    // Without its digest, the workload differs from every file, so the next `up` writes it again.
    const replicas = String((live as Deployment).spec?.replicas ?? '');
    const metadata = { annotations: { [digestAnnotation]: '', [stoppedAnnotation]: replicas } };
    await objects.patch(live, { metadata, spec: live.kind === 'Job' ? { suspend: true } : { replicas: 0 } });
    await objects.waitUntil(shownName(live), 'stopped', async () =>
      (await listPods(objects, live)).every(isPodTerminal),
    );
  }

  private createPod(): Promise<HookPod> {
    const { service } = this;
    const { session, content, convergence, stamp } = this.rollout;
    const planned = structuredClone(service.workload).spec?.template;
    addDigests(planned, ({ image = '' }) => service.images?.[image]?.digest);
    const hooks = listPreStartHooks(planned?.spec).map((hook): Container => ({
      ...hook,
      terminationMessagePolicy: 'FallbackToLogsOnError',
    }));
    // The preview has the versions of uploaded images that the replicas will get.
    const { metadata, spec } = convergence.preview(service).spec?.template ?? {};
    const { [unhealthyAfterAnnotation]: _, ...inherited } = metadata?.annotations ?? {};
    const needed = service.workload.metadata.annotations?.[dependsOnAnnotation];
    const annotations = {
      ...inherited,
      ...simulatedEnd,
      [runOnceAnnotation]: 'true',
      ...(needed && { [dependsOnAnnotation]: needed }),
    };
    const confines = (one: Manifest & NetworkPolicy): boolean => one.spec?.policyTypes?.includes('Egress') === true;
    return createLonePod(session.objects, {
      name: this.podName,
      service: service.name,
      role: preStartRole,
      metadata: withStamp({ kind: 'Pod', metadata: { labels: metadata?.labels, annotations } }, stamp).metadata,
      spec: {
        ...spec,
        restartPolicy: 'Never',
        securityContext: { ...spec?.securityContext, seccompProfile: { type: 'RuntimeDefault' } },
        affinity: spec?.affinity && { ...spec.affinity, podAntiAffinity: undefined },
        initContainers: hooks.slice(0, -1),
        containers: hooks.slice(-1),
      },
      policies: content.objects.filter((one) => serviceOf(one) === labelValue(service.name) && confines(one)),
    });
  }

  private async requireSuccess(pod: HookPod): Promise<HookPod> {
    const { objects, reporter } = this.rollout.session;
    const { status } = await this.waitForEnd(pod);
    const { kind, metadata } = this.service.workload;
    const live: LiveWorkload | undefined = await objects.find(kind, metadata.name);
    if (status?.phase === 'Succeeded') {
      // A stopped workload would be created anew, without the history of its rollouts.
      if (live !== undefined && isStoppedForHooks(live))
        await objects.patch(live, { metadata: { annotations: { [stoppedAnnotation]: null } } });
      return pod;
    }
    // The pod tells `ps` and `why` why the service does not run.
    if (live !== undefined && !isStopped(live)) await objects.remove([pod]);
    const failed = listContainerStatuses({ status }).find(({ state }) => state?.terminated?.exitCode);
    const { exitCode, message = status?.message ?? '' } = failed?.state?.terminated ?? {};
    const result =
      failed === undefined ? 'its pre_start has failed' : `its hook ${failed.name} exited with code ${exitCode}`;
    const lines = [`service ${this.service.name} was not started, because ${result}`, ...message.trim().split('\n')];
    this.observer.endWaiting();
    throw new ServiceFailure(lines.filter(Boolean).map(reporter.escape).join('\n  '), [this.service.name]);
  }

  /** A hook that runs is left running when the time is over. One that cannot start is removed, so that it does not start later. */
  private waitForEnd(pod: HookPod): Promise<LivePod> {
    return this.observer.whileWatching((pause) => this.observeUntilEnd(pod, pause));
  }

  private async observeUntilEnd(pod: HookPod, pause: () => Promise<void>): Promise<LivePod> {
    const { observer } = this;
    const { name } = this.service;
    for (;;) {
      const observation = await observer.observe();
      const current = observation.pods.find(({ metadata }) => metadata?.uid === pod.metadata?.uid);
      if (current !== undefined && isPodTerminal(current)) return current;
      const isDeleted = current === undefined && !(await this.rollout.session.objects.find('Pod', this.podName));
      const failure = isDeleted ? 'was deleted' : ((current && failureOf(current, observation)) ?? observer.timeout);
      if (failure !== undefined) {
        const error = await observer.explain([
          { object: pod, message: `pre_start of service ${name} ${failure}`, service: name },
        ]);
        if (!isHookUnderWay(current ?? {})) await this.rollout.session.objects.remove([pod]);
        throw error;
      }
      observer.showWaiting([`pre_start of ${name}`]);
      await pause();
    }
  }
}

/** A simulated container whose command is unknown would run for ever. Real nodes ignore the annotation. */
const simulatedEnd = { 'nestor.dev/fake-exit-after': '1ms' };

/** `stop` also pauses a Deployment, and keeps its pods. */
function isStoppedForHooks(live: LiveWorkload): boolean {
  return isStopped(live) && writtenDigest(live) === '' && (live as Deployment).spec?.paused !== true;
}
