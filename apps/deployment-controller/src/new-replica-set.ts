import { type Deployment, resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder, deepEqualSemantic } from '#controller';
import { type Clock, type DeepReadonly, controllerOf, errorMessage, findCondition, hasReason } from '#machinery';
import { type ConditionView, newCondition, reasons, withNewestCondition } from './conditions';
import { hasProgressDeadline } from './deployment-status';
import { isSameTemplate } from './pod-template';
import { type ReplicaSetWriter, replicaSetFor, sizeAnnotations } from './replica-set-writer';
import { newSetAnnotations, nextRevision, revisionAnnotation } from './revision';
import { type DeploymentView, type Rollout, type SetView } from './rollout';
import { newSetSize } from './scaling';

/** Finds or creates the ReplicaSet with the Deployment's template, and maintains revisions. */
export class NewReplicaSet {
  constructor(
    private readonly client: ObjectClient,
    private readonly recorder: EventRecorder,
    private readonly clock: Clock,
    private readonly writer: ReplicaSetWriter,
  ) {}

  /** Sets `rollout.newSet`. It stays undefined if there is no such set and `mayCreate` is false. */
  async ensure(rollout: Rollout, mayCreate: boolean): Promise<void> {
    if (rollout.newSet !== undefined) await this.refresh(rollout, rollout.newSet);
    else if (mayCreate) await this.create(rollout);
    else return;
    const revision = rollout.newSet?.metadata?.annotations?.[revisionAnnotation];
    if (revision !== undefined) await this.annotate(rollout, revision);
  }

  private async refresh(rollout: Rollout, newSet: SetView): Promise<void> {
    const { deployment } = rollout;
    const annotations = newSetAnnotations(deployment, newSet, nextRevision(rollout.oldSets));
    const minReadySeconds = deployment.spec?.minReadySeconds ?? 0;
    const isCurrent =
      deepEqualSemantic(annotations, newSet.metadata?.annotations) &&
      (newSet.spec?.minReadySeconds ?? 0) === minReadySeconds;
    if (!isCurrent) {
      rollout.newSet = await this.writer.update({
        ...newSet,
        metadata: { ...newSet.metadata, annotations },
        spec: { ...newSet.spec, selector: newSet.spec?.selector ?? {}, minReadySeconds },
      });
    }
    const hasProgress = findCondition(deployment.status, 'Progressing') !== undefined;
    if (!hasProgressDeadline(deployment) || hasProgress) return;
    const message = `Found new replica set "${newSet.metadata?.name}"`;
    this.setProgress(rollout, 'True', reasons.foundNewReplicaSet, message);
  }

  private async create(rollout: Rollout): Promise<void> {
    const { deployment } = rollout;
    const annotations = {
      ...newSetAnnotations(deployment, undefined, nextRevision(rollout.oldSets)),
      ...sizeAnnotations(deployment),
    };
    const replicas = newSetSize(rollout);
    const wanted = replicaSetFor(deployment, annotations, replicas);
    try {
      rollout.newSet = await this.writer.create(wanted);
      if (replicas > 0) this.writer.announce(deployment, rollout.newSet, 0, replicas);
      if (hasProgressDeadline(deployment)) {
        const message = `Created new replica set "${wanted.metadata?.name}"`;
        this.setProgress(rollout, 'True', reasons.newReplicaSetCreated, message);
      }
    } catch (error) {
      if (hasReason(error, 'AlreadyExists')) rollout.newSet = await this.resolveCollision(rollout, wanted);
      else throw await this.reportFailure(rollout, wanted, error);
    }
  }

  /**
   * The name is taken. Either the set is the wanted one, which the cache does not show yet, or the hashes of two templates collide: then the
   * next `reconcile` uses another name.
   */
  private async resolveCollision(rollout: Rollout, wanted: SetView): Promise<SetView> {
    const { deployment } = rollout;
    const { namespace = '', name = '' } = wanted.metadata ?? {};
    const existing = await this.client.get(resources.replicaSets, { namespace, name });
    const isOurs = controllerOf(existing)?.uid === deployment.metadata?.uid;
    if (isOurs && isSameTemplate(existing.spec?.template, deployment.spec?.template)) return existing;
    const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
    await this.writeStatus(rollout, { ...deployment.status, collisionCount });
    throw new Error(
      `the hash of ${deployment.metadata?.name}'s template is taken by ${name}: collision ${collisionCount}`,
    );
  }

  private async reportFailure(rollout: Rollout, wanted: SetView, error: unknown): Promise<unknown> {
    const text = errorMessage(error);
    const message = `Failed to create new replica set "${wanted.metadata?.name}": ${text}`;
    if (hasProgressDeadline(rollout.deployment)) {
      this.setProgress(rollout, 'False', reasons.replicaSetCreateError, message);
      await this.writeStatus(rollout, rollout.deployment.status);
    }
    this.recorder.event(rollout.deployment, 'Warning', reasons.replicaSetCreateError, message);
    return error;
  }

  /** Copies the revision to the Deployment, where `kubectl rollout history` and `undo` read it. */
  private async annotate(rollout: Rollout, revision: string): Promise<void> {
    const { deployment } = rollout;
    if (deployment.metadata?.annotations?.[revisionAnnotation] === revision) return;
    const annotations = { ...deployment.metadata?.annotations, [revisionAnnotation]: revision };
    // The status subresource also accepts annotations, and does not increase the generation.
    const annotated = { ...deployment, metadata: { ...deployment.metadata, annotations } };
    const updated = await this.client.update<Deployment>(resources.deployments, annotated, {
      subresource: 'status',
    });
    rollout.deployment = { ...deployment, metadata: updated.metadata };
  }

  private setProgress(rollout: Rollout, status: string, reason: string, message: string): void {
    const condition: ConditionView = newCondition('Progressing', status, reason, message, this.clock.now());
    const { deployment } = rollout;
    const conditions = withNewestCondition(deployment.status?.conditions, condition);
    rollout.deployment = { ...deployment, status: { ...deployment.status, conditions } };
  }

  private async writeStatus(rollout: Rollout, status: DeploymentView['status']): Promise<void> {
    const next: DeepReadonly<Deployment> = { ...rollout.deployment, status };
    await this.client.update<Deployment>(resources.deployments, next, { subresource: 'status' });
  }
}
