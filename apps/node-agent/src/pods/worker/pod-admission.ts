import { Inject, Injectable } from '@nestjs/common';
import { controllerOf } from '#machinery';
import { type NodeConfig } from '../../config';
import { LocalNode } from '../../node/local-node';
import { NodePods } from '../../node/node-pods';
import { NodePressure } from '../../node/node-pressure';
import { extendedResources, nodeLabels } from '../../node/node-status';
import { BackOff } from '../../pod-model/back-off';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';
import { CONFIG } from '../../tokens';
import { admitPod } from './admission';
import { sysctlCheck } from './sysctls';

const shutdownRejection: Verdict = {
  reason: 'NodeShutdown',
  message: 'Pod was rejected as the node is shutting down.',
};

/** Decides which pods may run on this node. */
@Injectable()
export class PodAdmission {
  private readonly checkSysctls: (pod: PodObject) => Verdict | undefined;
  /** By UID of the pods' controller. */
  private readonly rejections = new BackOff();
  /** By `templateKey` of the pods that were evicted for disk space. */
  private readonly diskEvictions = new BackOff(10_000, 3600_000);

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly pressure: NodePressure,
  ) {
    this.checkSysctls = sysctlCheck(config.allowedUnsafeSysctls);
  }

  /** Checks a new pod, or a running pod with other resources, against the node and its other pods. Undefined: the pod is admitted. */
  check(pod: PodObject): Verdict | undefined {
    const { config, node } = this;
    if (node.isShuttingDown) return shutdownRejection;
    const room = {
      allocatable: { ...extendedResources(node.object), ...node.allocatable },
      maxPods: config.maxPods,
      node: node.object ?? { metadata: { name: node.name, labels: nodeLabels(config) } },
      pods: this.pods.admitted(uidOf(pod)),
    };
    return this.pressure.admit(pod) ?? this.checkSysctls(pod) ?? admitPod(pod, room);
  }

  /**
   * Controllers replace a rejected pod at once, and the replacement is often rejected for the same reason. To avoid a
   * storm of rejected pods, each additional rejection for the same controller is delayed longer.
   * @returns until when to wait, in wall-clock milliseconds; undefined if the pod is rejected now
   */
  delayRejection(pod: PodObject, now: number): number | undefined {
    const controller = controllerOf(pod)?.uid;
    if (controller === undefined) return undefined;
    const until = this.rejections.blockedUntilSinceUpdate(controller, now);
    if (until === undefined) this.rejections.next(controller, now, now);
    return until;
  }

  /** The replacement of a pod that has filled the disk will probably fill it again, so each one waits longer. */
  delayReplacements(pod: PodObject, now: number): void {
    if (this.delayedUntil(pod, now) === undefined) this.diskEvictions.next(templateKey(pod), now, now);
  }

  delayedUntil(pod: PodObject, now: number): number | undefined {
    return this.diskEvictions.blockedUntilSinceUpdate(templateKey(pod), now);
  }
}

function templateKey(pod: PodObject): string {
  return `${controllerOf(pod)?.uid ?? uidOf(pod)}/${pod.metadata?.labels?.['controller-revision-hash']}`;
}
