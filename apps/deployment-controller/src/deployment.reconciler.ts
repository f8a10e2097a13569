import { type Deployment, type Pod, type ReplicaSet, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type EventRecorder,
  InjectClient,
  InjectClock,
  InjectControlled,
  type Lister,
  type ReconcileResult,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type Watches,
  adoptOrRelease,
  deepEqualSemantic,
} from '#controller';
import { type Clock, type Stored, controllerOf, findCondition, keyOf, labelSelectorMatcher } from '#machinery';
import { isPodTerminal } from '#pods';
import { cleanableSets } from './cleanup';
import { newCondition, reasons, withNewestCondition } from './conditions';
import { type StatusView, countedStatus, msUntilDeadline, rolloutStatus } from './deployment-status';
import { NewReplicaSet } from './new-replica-set';
import { ReplicaSetWriter } from './replica-set-writer';
import { type DeploymentView, type Rollout, type SetView, isActive, rolloutOf, sum } from './rollout';
import { isRecreate, isScalingEvent, rollingUpdateSteps, scalingSteps } from './scaling';

/** Creates, scales and deletes the ReplicaSets of a Deployment, one step per `reconcile`. */
@Reconciler({ for: resources.deployments, owns: [resources.replicaSets] })
export class DeploymentReconciler implements Reconciler<Deployment> {
  private readonly writer: ReplicaSetWriter;
  private readonly newReplicaSet: NewReplicaSet;

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('deployment-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectControlled(resources.replicaSets) private readonly setsByController: ControlledIndex<ReplicaSet>,
    @InjectControlled(resources.pods) private readonly pods: ControlledIndex<Pod>,
    @InjectLister(resources.deployments) private readonly deployments: Lister<Deployment>,
    @InjectLister(resources.replicaSets) private readonly replicaSets: Lister<ReplicaSet>,
    @InjectWatches() watches: Watches,
  ) {
    this.writer = new ReplicaSetWriter(client, recorder);
    this.newReplicaSet = new NewReplicaSet(client, recorder, clock, this.writer);
    watches.mapped(resources.replicaSets, (set) =>
      controllerOf(set) === undefined ? this.matchingDeployments(set) : [],
    );
    // With the strategy Recreate, the new pods are created when the last old pod is deleted.
    const podGone = (pod: Stored<Pod>): void => {
      const deployment = this.deploymentOf(pod);
      if (deployment !== undefined && isRecreate(deployment)) watches.queue.add(keyOf(deployment));
    };
    watches.handler(resources.pods, {
      onDelete: podGone,
      onUpdate: (pod, old) => {
        if (isPodTerminal(pod) && !isPodTerminal(old)) podGone(pod);
      },
    });
  }

  async reconcile(deployment: Stored<Deployment>): Promise<ReconcileResult | void> {
    if (deepEqualSemantic(deployment.spec?.selector, {})) return this.refuse(deployment);

    const rollout = rolloutOf(deployment, await this.claim(deployment));
    this.notePause(rollout);
    const status = await this.advance(rollout);
    await this.writeStatus(deployment, rollout, status);
    const deadlineMs =
      deployment.spec?.paused === true ? undefined : msUntilDeadline(deployment, status, this.clock.now());
    // One second later, because the times of conditions are rounded down to seconds.
    return deadlineMs === undefined ? undefined : { requeueAfterMs: deadlineMs + 1000 };
  }

  /** Takes the next step. @returns the status to write */
  private async advance(rollout: Rollout): Promise<StatusView> {
    const { deployment } = rollout;
    const now = (): number => this.clock.now();
    if (deployment.metadata?.deletionTimestamp !== undefined) return countedStatus(rollout, now());
    if (deployment.spec?.paused === true || isScalingEvent(rollout)) {
      await this.newReplicaSet.ensure(rollout, false);
      await this.writer.scale(rollout, scalingSteps(rollout));
      await this.cleanUp(rollout);
      return countedStatus(rollout, now());
    }
    if (isRecreate(deployment)) await this.recreate(rollout);
    else await this.rollOut(rollout);
    return rolloutStatus(rollout, now());
  }

  private async rollOut(rollout: Rollout): Promise<void> {
    await this.newReplicaSet.ensure(rollout, true);
    const { newSet } = rollout;
    if (newSet === undefined) return;
    const hasScaled = await this.writer.scale(rollout, rollingUpdateSteps({ ...rollout, newSet }));
    if (!hasScaled) await this.cleanUp(rollout);
  }

  private async recreate(rollout: Rollout): Promise<void> {
    await this.newReplicaSet.ensure(rollout, false);
    const steps = rollout.oldSets.filter(isActive).map((set) => ({ set, replicas: 0 }));
    if (await this.writer.scale(rollout, steps)) return;
    if (this.hasOldPods(rollout)) return;
    await this.newReplicaSet.ensure(rollout, true);
    const { newSet, deployment } = rollout;
    if (newSet === undefined) return;
    const hasScaled = await this.writer.scale(rollout, [{ set: newSet, replicas: deployment.spec?.replicas ?? 1 }]);
    if (!hasScaled) await this.cleanUp(rollout);
  }

  private hasOldPods({ oldSets }: Rollout): boolean {
    if (sum(oldSets, ({ status }) => status?.replicas ?? 0) > 0) return true;
    return oldSets.some((set) => this.pods.controlledBy(set).some((pod) => !isPodTerminal(pod)));
  }

  private async cleanUp(rollout: Rollout): Promise<void> {
    for (const { metadata } of cleanableSets(rollout)) {
      const { namespace = '', name = '', uid } = metadata ?? {};
      await this.client.delete(resources.replicaSets, { namespace, name }, { preconditions: { uid } });
    }
  }

  /** Updates `Progressing` on pause and resume, so that the pause does not count towards the deadline. */
  private notePause(rollout: Rollout): void {
    const { deployment } = rollout;
    if (deployment.spec?.progressDeadlineSeconds === undefined || deployment.metadata?.deletionTimestamp !== undefined)
      return;
    const current = findCondition(deployment.status, 'Progressing');
    if (current?.reason === reasons.deadlineExceeded) return;
    const isNoted = current?.reason === reasons.paused;
    if ((deployment.spec.paused === true) === isNoted) return;
    const now = this.clock.now();
    const condition = isNoted
      ? newCondition('Progressing', 'Unknown', reasons.resumed, 'Deployment is resumed', now)
      : newCondition('Progressing', 'Unknown', reasons.paused, 'Deployment is paused', now);
    const conditions = withNewestCondition(deployment.status?.conditions, condition);
    rollout.deployment = { ...deployment, status: { ...deployment.status, conditions } };
  }

  private async writeStatus(stored: DeploymentView, rollout: Rollout, status: StatusView): Promise<void> {
    if (isSameStatus(stored.status, status)) return;
    const next: DeploymentView = { ...rollout.deployment, status };
    await this.client.update<Deployment>(resources.deployments, next, { subresource: 'status' });
  }

  private async refuse(deployment: DeploymentView): Promise<void> {
    this.recorder.event(
      deployment,
      'Warning',
      'SelectingAll',
      'This deployment is selecting all pods. A non-empty selector is required.',
    );
    const { generation = 0 } = deployment.metadata ?? {};
    if ((deployment.status?.observedGeneration ?? 0) >= generation) return;
    const next: DeploymentView = { ...deployment, status: { ...deployment.status, observedGeneration: generation } };
    await this.client.update<Deployment>(resources.deployments, next, { subresource: 'status' });
  }

  private claim(deployment: DeploymentView): Promise<SetView[]> {
    const selector = labelSelectorMatcher(deployment.spec?.selector);
    return adoptOrRelease<ReplicaSet, Deployment>({
      client: this.client,
      owner: deployment,
      ownerResource: resources.deployments,
      resource: resources.replicaSets,
      candidates: this.setsByController.candidatesOf(deployment),
      matches: ({ metadata }) => selector.matches(metadata?.labels),
    });
  }

  private matchingDeployments(set: SetView): string[] {
    const { namespace = '', labels } = set.metadata ?? {};
    return this.deployments
      .list(namespace)
      .filter(
        ({ spec }) => !deepEqualSemantic(spec?.selector, {}) && labelSelectorMatcher(spec?.selector).matches(labels),
      )
      .map(keyOf);
  }

  private deploymentOf(pod: Stored<Pod>): DeploymentView | undefined {
    const namespace = pod.metadata.namespace ?? '';
    const set = this.replicaSets.get(namespace, controllerOf(pod)?.name ?? '');
    const owner = set === undefined ? undefined : controllerOf(set);
    return owner?.kind === 'Deployment' ? this.deployments.get(namespace, owner.name) : undefined;
  }
}

function isSameStatus(a: StatusView | undefined, b: StatusView): boolean {
  const { conditions: conditionsOfA, ...countsOfA } = a ?? {};
  const { conditions: conditionsOfB, ...countsOfB } = b;
  const fields = new Set([...Object.keys(countsOfA), ...Object.keys(countsOfB)]) as Set<keyof typeof countsOfB>;
  // The API omits counts of zero.
  for (const field of fields) if ((countsOfA[field] ?? 0) !== (countsOfB[field] ?? 0)) return false;
  const byType = (conditions: StatusView['conditions']) =>
    Object.fromEntries((conditions ?? []).map((condition) => [condition.type, condition]));
  return deepEqualSemantic(byType(conditionsOfA), byType(conditionsOfB));
}
