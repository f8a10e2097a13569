import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock, delay } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { NodePods } from '../node/node-pods';
import { type PodAction } from '../pod-model/pod-action';
import { fieldPathOf, findContainer, type PodObject, stopSignalOf, uidOf } from '../pod-model/pod-containers';
import { ContainerHooks } from '../probes/container-hooks';
import { CLOCK, LOGGER, RECORDER, RUNTIME } from '../tokens';

type Stop = Omit<Extract<PodAction, { type: 'stop-container' }>, 'type'>;

const minimumGraceMs = 2000;
const retryMs = 1000;

/**
 * Stops containers in the background: preStop hook, stop signal, kill. Then it wakes their pod. A second stop of the same container
 * shortens its deadline.
 */
@Injectable()
export class ContainerStopper {
  /** When containers that are being stopped will be killed, by container ID. Wall-clock milliseconds. */
  readonly stopping = new Map<string, number>();

  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly pods: NodePods,
    private readonly hooks: ContainerHooks,
  ) {}

  stop(pod: PodObject, action: Stop, ip: string | undefined): void {
    void this.run(pod, action, ip);
  }

  private async run(pod: PodObject, { id, name, message, graceSeconds }: Stop, ip: string | undefined): Promise<void> {
    const { clock, stopping } = this;
    const isFirst = !stopping.has(id);
    const graceMs = graceSeconds * 1000;
    const deadline = clock.now() + graceMs;
    stopping.set(id, deadline);
    if (isFirst) this.recorder.event(pod, 'Normal', 'Killing', message, fieldPathOf(pod, name));
    const startedAt = clock.monotonic();
    const container = findContainer(pod, name)?.spec;
    try {
      if (isFirst && graceMs > 0 && container?.lifecycle?.preStop !== undefined)
        await this.hooks.preStop({ pod, container, id, ip }, graceMs);
      // Another call has shortened the deadline and stops the container.
      if (stopping.get(id) !== deadline) return;
      const spent = clock.monotonic() - startedAt;
      const left = spent === 0 ? graceMs : Math.max(minimumGraceMs, graceMs - spent);
      await this.runtime.stopContainer(id, Math.ceil(left / 1000), container && stopSignalOf(pod, container));
    } catch (error) {
      this.logger.warn({ err: error, container: name, containerId: id }, 'container not stopped');
      await delay(clock, retryMs);
    }
    if (stopping.get(id) === deadline) stopping.delete(id);
    this.pods.byUid.get(uidOf(pod))?.wake();
  }
}
