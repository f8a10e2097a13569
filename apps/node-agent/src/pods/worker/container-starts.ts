import { formatDuration } from '#machinery';
import { runtimeHandlerOf, sandboxConfigOf } from '../../containers/container-config';
import { ContainerError } from '../../containers/errors';
import { hostnameOf } from '../../containers/hostname';
import { retryDelay } from '../back-off';
import { containerHash } from '../container-hash';
import { type Decision, type PodAction } from '../pod-action';
import { findContainer, podText, uidOf } from '../pod-containers';
import {
  activeSandbox,
  isRestartedWithOthers,
  latestOf,
  type PodView,
  runningTargetOf,
  type Waiting,
} from '../pod-view';
import { type MountedVolume } from '../../volumes/volume';
import { eventsOf, startContainer } from '../../containers/container-starter';
import { type ContainerStopper } from '../../containers/container-stopper';
import { type LivePod } from './pod-setup';
import { type WorkerContext } from './worker-context';

/** Starts the containers of one pod, and delays further attempts after failures. */
export class ContainerStarts {
  /** Why containers could not be started, by name. */
  readonly errors = new Map<string, Waiting>();
  /** When to retry containers that could not be started, by name. Wall-clock milliseconds. */
  private readonly heldUntil = new Map<string, number>();
  private readonly startFailures = new Map<string, number>();
  private readonly hooksPending = new Set<string>();
  private readonly reportedBackOffs = new Map<string, number>();

  /** @param signal aborted when the pod terminates: nothing is started after that */
  constructor(
    private readonly context: WorkerContext,
    private readonly pod: LivePod,
    private readonly stopper: ContainerStopper,
    private readonly signal: AbortSignal,
  ) {}

  /** When to try again, for all containers that could not be started. */
  get retryTimes(): Iterable<number> {
    return this.heldUntil.values();
  }

  isHeld(name: string): boolean {
    return this.context.clock.now() < (this.heldUntil.get(name) ?? 0);
  }

  /** Whether the postStart hook of a container has not ended yet. */
  hasPendingHook(id: string): boolean {
    return this.hooksPending.has(id);
  }

  async start(
    { name, attempt }: Extract<PodAction, { type: 'start-container' }>,
    view: PodView,
    volumes: ReadonlyMap<string, MountedVolume>,
  ): Promise<void> {
    const { clock, restarts, clusterDomain, cgroupParent } = this.context;
    const sandbox = activeSandbox(view);
    const pod = this.pod.allocated;
    const container = findContainer(pod, name)?.spec;
    if (sandbox === undefined || container === undefined) return;
    const latest = latestOf(view, name);
    if (latest?.state === 'exited' && !isRestartedWithOthers(view, latest))
      restarts.next(this.restartKey(name), latest.finishedAt ?? latest.createdAt, clock.now());
    const { hostname } = hostnameOf(this.pod.current, clusterDomain);
    let startedId: string | undefined;
    try {
      await startContainer(this.context, {
        pod,
        container,
        attempt,
        round: view.round,
        sandboxId: sandbox.id,
        sandbox: sandboxConfigOf(this.pod.current, {
          attempt: sandbox.pod.attempt,
          hostname,
          ip: sandbox.ip,
          cgroupParent,
          runtimeHandler: runtimeHandlerOf(pod, sandbox),
        }),
        ip: this.pod.ip,
        targetContainerId: runningTargetOf(view, container),
        volumes,
        signal: this.signal,
        onStarted: (id) => {
          startedId = id;
          if (container.lifecycle?.postStart !== undefined) this.hooksPending.add(id);
        },
      });
      this.errors.delete(name);
      this.startFailures.delete(name);
      this.heldUntil.delete(name);
      await this.removeOld(view, name);
    } catch (error) {
      if (!(error instanceof ContainerError)) throw error;
      this.errors.set(name, { reason: error.reason, message: error.message });
      this.hold(name, error, container.image ?? '');
      if (startedId === undefined) return;
      const graceSeconds = Number(this.pod.current.spec?.terminationGracePeriodSeconds ?? 30);
      const message = 'FailedPostStartHook';
      this.stopper.stop(
        this.pod.current,
        { type: 'stop-container', id: startedId, name, message, graceSeconds },
        this.pod.ip,
      );
    } finally {
      if (startedId !== undefined) this.hooksPending.delete(startedId);
    }
  }

  /** Reports why containers are not restarted yet. */
  reportBackOffs({ backingOff }: Decision): void {
    for (const [name, until] of backingOff) {
      const delayText = formatDuration(this.context.restarts.delayOf(this.restartKey(name)));
      const message = `back-off ${delayText} restarting failed container=${name} pod=${podText(this.pod.current)}`;
      this.errors.set(name, { reason: 'CrashLoopBackOff', message });
      if (this.reportedBackOffs.get(name) === until) continue;
      this.reportedBackOffs.set(name, until);
      const text = `Back-off restarting failed container ${name} in pod ${podText(this.pod.current)}`;
      eventsOf(this.context, this.pod.current, name)('Warning', 'BackOff', text);
    }
  }

  /** Of a container in `WorkerContext.restarts`. A container with another specification starts without a delay. */
  restartKey(name: string): string {
    const spec = findContainer(this.pod.current, name)?.spec;
    return `${uidOf(this.pod.current)}_${name}_${spec === undefined ? '' : containerHash(spec)}`;
  }

  private hold(name: string, error: ContainerError, image: string): void {
    const failures = this.startFailures.get(name) ?? 0;
    this.startFailures.set(name, failures + 1);
    const blocked =
      error.reason === 'ImagePullBackOff'
        ? this.context.images.blockedUntil(uidOf(this.pod.current), image)
        : undefined;
    this.heldUntil.set(name, blocked ?? this.context.clock.now() + retryDelay(failures, this.context.random));
  }

  /** Removes old containers of this name, except the last one: its log and its state can still be read. */
  private async removeOld({ containers }: PodView, name: string): Promise<void> {
    const dead = containers.filter((container) => container.name === name && container.state !== 'running');
    for (const { id } of dead.slice(1)) await this.context.runtime.removeContainer(id);
  }
}
