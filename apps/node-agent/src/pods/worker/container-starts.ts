import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock, formatDuration, getOrCreate } from '#machinery';
import { isBeingCreated, restartAnnotation, survivesPostStartAnnotation } from '#pods';
import { type ContainerRuntime } from '#runtime';
import { type NodeConfig } from '../../config';
import { runtimeHandlerOf, sandboxConfigOf } from '../../containers/container-config';
import { ContainerStarter } from '../../containers/container-starter';
import { ContainerStopper } from '../../containers/container-stopper';
import { hostnameOf } from '../../containers/pod-files';
import { ImageManager } from '../../images/image-manager';
import { BackOff, retryDelay } from '../../pod-model/back-off';
import { hashOfContainer } from '../../pod-model/container-hash';
import { ContainerError } from '../../pod-model/errors';
import { type Decision, type PodAction } from '../../pod-model/pod-action';
import { fieldPathOf, findContainer, type PodObject, podText, uidOf } from '../../pod-model/pod-containers';
import {
  activeSandbox,
  isRestartedWithOthers,
  latestOf,
  type PodView,
  runningTargetOf,
  type Waiting,
} from '../../pod-model/pod-view';
import { CLOCK, CONFIG, RANDOM, RECORDER, RUNTIME } from '../../tokens';
import { type MountedVolume } from '../../volumes/volume';
import { ImageInspector } from './image-inspector';
import { type PodWorker } from './pod-worker';
import { StatusWriter } from './status-writer';

const MAX_HOOK_MESSAGE = 2048;

/** The failed starts of one pod's containers, by name. */
class StartFailures {
  readonly errors = new Map<string, Waiting>();
  /** How many starts have failed in a row, and when to retry, in wall-clock milliseconds. */
  readonly retries = new Map<string, { readonly failures: number; readonly at: number }>();
  readonly reportedBackOffs = new Map<string, number>();
  /** The containers that were left running after their postStart hook had failed. */
  readonly survivors = new Map<string, { readonly id: string; readonly message: string }>();
}

/** Starts the containers of pods, and delays the next attempt after a crash or a failed start. */
@Injectable()
export class ContainerStarts {
  private readonly failures = new WeakMap<PodWorker, StartFailures>();
  /** By `restartKey`. */
  private readonly restarts = new BackOff();
  /** For pods with `restartAnnotation`. As in Docker, a container that has run for 10 s restarts at once. */
  private readonly promptRestarts = new BackOff(1000, 60_000, 10_000);
  private readonly hooksPending = new Set<string>();

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly images: ImageManager,
    private readonly inspector: ImageInspector,
    private readonly starter: ContainerStarter,
    private readonly stopper: ContainerStopper,
    private readonly statuses: StatusWriter,
  ) {}

  /** Why containers could not be started, by name. */
  errorsOf(worker: PodWorker): ReadonlyMap<string, Waiting> {
    return this.failuresOf(worker).errors;
  }

  /** When to try again, for all containers that could not be started. */
  retryTimes(worker: PodWorker): readonly number[] {
    return [...this.failuresOf(worker).retries.values()].map(({ at }) => at);
  }

  isHeld(worker: PodWorker, name: string): boolean {
    return this.clock.now() < (this.failuresOf(worker).retries.get(name)?.at ?? 0);
  }

  /** When a container that has exited may restart. Undefined: now. */
  blockedUntil(pod: PodObject, name: string, finishedAt: number, now: number): number | undefined {
    return this.backOffOf(pod).blockedUntil(restartKey(pod, name), finishedAt, now);
  }

  forget(uid: string): void {
    this.restarts.forget(`${uid}_`);
    this.promptRestarts.forget(`${uid}_`);
  }

  /** Whether the postStart hook of a container has not ended yet. */
  hasPendingHook(id: string): boolean {
    return this.hooksPending.has(id);
  }

  /** Why the postStart hook of a container has failed, if the container was left running. */
  survivedHookFailure(worker: PodWorker, id: string): string | undefined {
    return this.failuresOf(worker)
      .survivors.values()
      .find((survivor) => survivor.id === id)?.message;
  }

  async start(
    worker: PodWorker,
    { name, attempt }: Extract<PodAction, { type: 'start-container' }>,
    view: PodView,
    volumes: ReadonlyMap<string, MountedVolume>,
  ): Promise<void> {
    const { clock } = this;
    const { errors, retries, survivors } = this.failuresOf(worker);
    const sandbox = activeSandbox(view);
    const pod = worker.allocated;
    const container = findContainer(pod, name)?.spec;
    if (sandbox === undefined || container === undefined) return;
    const latest = latestOf(view, name);
    if (latest?.state === 'exited' && !isRestartedWithOthers(view, latest))
      this.backOffOf(pod).next(restartKey(pod, name), latest.finishedAt ?? latest.createdAt, clock.now());
    const { hostname } = hostnameOf(worker.current, this.config.clusterDomain);
    let startedId: string | undefined;
    try {
      await this.starter.start({
        pod,
        container,
        attempt,
        round: view.round,
        sandboxId: sandbox.id,
        sandbox: sandboxConfigOf(worker.current, {
          attempt: sandbox.pod.attempt,
          hostname,
          ip: sandbox.ip,
          runtimeHandler: runtimeHandlerOf(pod, sandbox),
        }),
        ip: worker.ip,
        targetContainerId: runningTargetOf(view, container),
        volumes,
        signal: worker.signal,
        onPullProgress: (message) => this.reportPull(worker, name, message),
        onImage: (image) => {
          if (name === pod.spec?.containers[0]?.name && this.inspector.isDue(worker)) worker.firstImage = image;
        },
        onStarted: (id) => {
          startedId = id;
          if (container.lifecycle?.postStart !== undefined) this.hooksPending.add(id);
        },
      });
      errors.delete(name);
      retries.delete(name);
      await this.removeOld(view, name);
    } catch (error) {
      if (!(error instanceof ContainerError)) throw error;
      if (startedId !== undefined && pod.metadata?.annotations?.[survivesPostStartAnnotation] !== undefined) {
        survivors.set(name, { id: startedId, message: error.message.trim().slice(0, MAX_HOOK_MESSAGE) });
        errors.delete(name);
        retries.delete(name);
        await this.removeOld(view, name);
        return;
      }
      errors.set(name, { reason: error.reason, message: error.message });
      const failures = retries.get(name)?.failures ?? 0;
      const pullAt =
        error.reason === 'ImagePullBackOff' ? this.images.blockedUntil(worker.uid, container.image ?? '') : undefined;
      retries.set(name, { failures: failures + 1, at: pullAt ?? clock.now() + retryDelay(failures, this.random) });
      if (startedId === undefined) return;
      const graceSeconds = Number(worker.current.spec?.terminationGracePeriodSeconds ?? 30);
      this.stopper.stop(
        worker.current,
        { id: startedId, name, message: 'FailedPostStartHook', graceSeconds },
        worker.ip,
      );
    } finally {
      if (startedId !== undefined) this.hooksPending.delete(startedId);
    }
  }

  /** Reports why containers are not restarted yet. */
  reportBackOffs(worker: PodWorker, { backingOff }: Decision): void {
    const pod = worker.current;
    const { errors, reportedBackOffs } = this.failuresOf(worker);
    for (const [name, until] of backingOff) {
      const delayText = formatDuration(this.backOffOf(pod).delayOf(restartKey(pod, name)));
      const message = `back-off ${delayText} restarting failed container=${name} pod=${podText(pod)}`;
      errors.set(name, { reason: 'CrashLoopBackOff', message });
      if (reportedBackOffs.get(name) === until) continue;
      reportedBackOffs.set(name, until);
      const text = `Back-off restarting failed container ${name} in pod ${podText(pod)}`;
      this.recorder.event(pod, 'Warning', 'BackOff', text, fieldPathOf(pod, name));
    }
  }

  /** The pod's pass waits for the pull, so this changes the status that the pass has written. The next pass removes the message. */
  private reportPull(worker: PodWorker, name: string, message: string): void {
    const status = this.statuses.statusOf(worker.uid);
    if (status === undefined || worker.isDeleted) return;
    const withMessage = (containers: typeof status.containerStatuses) =>
      containers?.map((one) => {
        const waiting = one.name === name ? one.state?.waiting : undefined;
        // After a failure, the message keeps its cause.
        return isBeingCreated(waiting) ? { ...one, state: { waiting: { ...waiting, message } } } : one;
      });
    this.statuses.set(worker.current, {
      ...status,
      ...(status.initContainerStatuses && { initContainerStatuses: withMessage(status.initContainerStatuses) }),
      containerStatuses: withMessage(status.containerStatuses),
    });
  }

  private backOffOf({ metadata }: PodObject): BackOff {
    return metadata?.annotations?.[restartAnnotation] === undefined ? this.restarts : this.promptRestarts;
  }

  private failuresOf(worker: PodWorker): StartFailures {
    return getOrCreate(this.failures, worker, () => new StartFailures());
  }

  /** Removes old containers of this name, except the last one: its log and its state can still be read. */
  private async removeOld({ containers }: PodView, name: string): Promise<void> {
    const dead = containers.filter((container) => container.name === name && container.state !== 'running');
    for (const { id } of dead.slice(1)) await this.runtime.removeContainer(id);
  }
}

/** A container with another specification starts without a delay. */
function restartKey(pod: PodObject, name: string): string {
  return `${uidOf(pod)}_${name}_${hashOfContainer(pod, name)}`;
}
