import { Inject, Injectable } from '@nestjs/common';
import { type EventRecorder } from '#controller';
import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { KubeletMetrics } from '../../instrumentation/kubelet-metrics';
import { LocalNode } from '../../node/local-node';
import { NodePods } from '../../node/node-pods';
import { type PodObject } from '../../pod-model/pod-containers';
import { CLOCK, LOGGER, RANDOM, RECORDER, RUNTIME } from '../../tokens';
import { PodAdmission } from './pod-admission';
import { PodResizer } from './pod-resizer';
import { PodSyncer } from './pod-syncer';
import { PodWorker } from './pod-worker';
import { StatusWriter } from './status-writer';

@Injectable()
export class PodWorkerFactory {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly metrics: KubeletMetrics,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly admission: PodAdmission,
    private readonly statuses: StatusWriter,
    private readonly syncer: PodSyncer,
  ) {}

  /** @param onCleaned called once, when nothing of the pod is left on the node */
  create(pod: PodObject, onCleaned: () => void): PodWorker {
    const resizer = new PodResizer(this.runtime, this.clock, this.recorder, this.node, this.pods, this.admission);
    const sync = async (worker: PodWorker): Promise<void> => {
      const { stage } = worker.lifecycle;
      await this.syncer.sync(worker);
      if (stage !== 'cleaned' && worker.lifecycle.stage === 'cleaned') onCleaned();
    };
    return new PodWorker(pod, resizer, sync, this.statuses, this.metrics, this.clock, this.random, this.logger);
  }
}
