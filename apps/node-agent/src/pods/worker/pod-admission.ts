import { Inject, Injectable } from '@nestjs/common';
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
      pods: this.pods.admitted().filter((other) => uidOf(other) !== uidOf(pod)),
    };
    return this.pressure.admit(pod) ?? this.checkSysctls(pod) ?? admitPod(pod, room);
  }

  /**
   * Controllers replace a rejected pod at once, and the replacement is often rejected for the same reason. To avoid a
   * storm of rejected pods, each additional rejection for the same controller is delayed longer.
   * @returns until when to wait, in wall-clock milliseconds; undefined if the pod is rejected now
   */
  delayRejection({ metadata }: PodObject, now: number): number | undefined {
    const controller = metadata?.ownerReferences?.find((owner) => owner.controller === true)?.uid;
    if (controller === undefined) return undefined;
    const until = this.rejections.blockedUntilSinceUpdate(controller, now);
    if (until === undefined) this.rejections.next(controller, now, now);
    return until;
  }
}
