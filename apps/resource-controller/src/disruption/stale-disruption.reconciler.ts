import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, type ReconcileResult, Reconciler } from '#controller';
import { type Clock, type Stored, findCondition, formatTime, objectKey } from '#machinery';
import { isPodActive } from '#pods';

const TYPE = 'DisruptionTarget';
const TIMEOUT_MS = 120_000;

/** Resets the condition `DisruptionTarget` of pods that were to be disrupted, but are not being deleted two minutes later. */
@Reconciler({ for: resources.pods, only: isMarked, name: 'stale_pod_disruption' })
export class StaleDisruptionReconciler implements Reconciler<Pod> {
  constructor(
    @InjectClient('disruption-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
  ) {}

  async reconcile(pod: Stored<Pod>): Promise<ReconcileResult | void> {
    const now = this.clock.now();
    const since = Date.parse(findCondition(pod.status, TYPE)?.lastTransitionTime ?? '') || 0;
    if (since + TIMEOUT_MS > now) return { requeueAfterMs: since + TIMEOUT_MS - now };
    const condition = { type: TYPE, status: 'False', lastTransitionTime: formatTime(now), reason: null, message: null };
    const patch = { metadata: { uid: pod.metadata.uid }, status: { conditions: [condition] } };
    await this.client.patch(resources.pods, objectKey(pod), 'strategic', patch, { subresource: 'status' });
  }
}

/** The kubelet's own condition may precede the deletion by any time. */
function isMarked(pod: Stored<Pod>): boolean {
  const condition = findCondition(pod.status, TYPE);
  return isPodActive(pod) && condition?.status === 'True' && condition.reason !== 'TerminationByKubelet';
}
