import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { KubeletMetrics } from '../../metrics/kubelet-metrics';
import { NodePods } from '../../node/node-pods';
import { RECORDER } from '../../tokens';
import { type PodObject, uidOf } from '../pod-containers';
import { type Verdict } from '../pod-status';
import { type PodWorker } from '../worker/pod-worker';

/** The kubelet's `immediateEvictionGracePeriodSeconds`. */
export const immediateGraceSeconds = 1;

@Injectable()
export class PodEvictor {
  constructor(
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly metrics: KubeletMetrics,
    private readonly pods: NodePods<PodWorker>,
  ) {}

  /** Ends a pod. Resolves when its containers and volumes are removed. @param signal the cause, for metrics */
  async evict(pod: PodObject, signal: string, verdict: Verdict, graceSeconds: number): Promise<void> {
    this.metrics.podEvicted(signal);
    this.recorder.event(pod, 'Warning', verdict.reason, verdict.message);
    await this.pods.byUid.get(uidOf(pod))?.evict(verdict, graceSeconds);
  }

  /** Removes the containers of pods that have ended, with their logs. */
  async discardEndedContainers(): Promise<void> {
    await Promise.all(this.pods.all().map((worker) => worker.discardContainers()));
  }
}
