import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock, waitAtMost } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { type ContainerSpec, fieldPathOf, type PodObject } from '../pod-model/pod-containers';
import { CLOCK, CONFIG, LOGGER, RECORDER, RUNTIME } from '../tokens';
import { runHook } from './prober';

/** The longest delay that a timer can have. */
const forever = 2 ** 31 - 1;

/** A running container. `ip` is the address of its pod. */
interface HookedContainer {
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly id: string;
  readonly ip: string | undefined;
}

/** Runs the postStart and preStop hooks of containers, and records their failures. */
@Injectable()
export class ContainerHooks {
  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
  ) {}

  /** Rejects if the hook fails. As upstream, it has no time limit. */
  async postStart(target: HookedContainer, signal: AbortSignal): Promise<void> {
    await this.run('postStart', target, forever, signal);
  }

  /** Resolves when the hook has ended or failed, or the grace period is over. */
  async preStop(target: HookedContainer, graceMs: number): Promise<void> {
    const over = new AbortController();
    const hook = this.run('preStop', target, graceMs, over.signal).catch(() => undefined);
    await waitAtMost(this.clock, graceMs, hook);
    over.abort(new Error('the grace period is over'));
  }

  private async run(
    kind: 'postStart' | 'preStop',
    { pod, container, id, ip }: HookedContainer,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const hook = container.lifecycle?.[kind];
    if (hook === undefined) return;
    const target = {
      containerId: id,
      container,
      ip: this.config.reachesPods ? (ip ?? this.config.nodeIp) : undefined,
      mayChangeUser: !hasCheckedUser(pod, container),
    };
    try {
      await runHook({ runtime: this.runtime, clock: this.clock, signal }, hook, target, timeoutMs);
    } catch (error) {
      if (signal.aborted) throw error;
      const name = kind === 'postStart' ? 'PostStartHook' : 'PreStopHook';
      this.logger.warn({ err: error, container: container.name }, `${kind} hook failed`);
      this.recorder.event(pod, 'Warning', `Failed${name}`, `${name} failed`, fieldPathOf(pod, container.name));
      throw error;
    }
  }
}

/** Whether the pod's spec decides the user of a container, so that admission may have checked it. */
function hasCheckedUser({ spec }: PodObject, container: ContainerSpec): boolean {
  return [container.securityContext, spec?.securityContext].some(
    (context) =>
      context?.runAsUser !== undefined || context?.runAsGroup !== undefined || context?.runAsNonRoot === true,
  );
}
