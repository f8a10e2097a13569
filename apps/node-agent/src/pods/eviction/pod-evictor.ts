import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock } from '#machinery';
import { KubeletMetrics } from '../../instrumentation/kubelet-metrics';
import { NodePods } from '../../node/node-pods';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';
import { CLOCK, RECORDER } from '../../tokens';
import { PodAdmission } from '../worker/pod-admission';
import { type PodWorker } from '../worker/pod-worker';

/** The kubelet's `immediateEvictionGracePeriodSeconds`. */
export const immediateGraceSeconds = 1;

@Injectable()
export class PodEvictor {
  constructor(
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly metrics: KubeletMetrics,
    private readonly pods: NodePods<PodWorker>,
    private readonly admission: PodAdmission,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Ends a pod. Resolves when its containers and volumes are removed. @param signal the cause, for metrics */
  async evict(pod: PodObject, signal: string, verdict: Verdict, graceSeconds: number): Promise<void> {
    if (/^(node|image)fs\./.test(signal)) this.admission.delayReplacements(pod, this.clock.now());
    this.metrics.podEvicted(signal);
    this.recorder.event(pod, 'Warning', verdict.reason, verdict.message);
    await this.pods.byUid.get(uidOf(pod))?.evict(verdict, graceSeconds);
  }

  /** Removes the containers of pods that have ended, with their logs. */
  async discardEndedContainers(): Promise<void> {
    await Promise.all(this.pods.all().map((worker) => worker.discardContainers()));
  }
}
