import { type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder, type Expectations } from '#controller';
import { errorMessage, hasReason, keyOf } from '#machinery';
import { type ClaimView } from './claims';
import { type Repair } from './repair';
import { type Step } from './situation';
import { type PodView, type SetView } from './stateful-set';

/** Executes steps, and records an event for each. Writes of pods are added to the expectations of the set. */
export class PodWriter {
  constructor(
    private readonly client: ObjectClient,
    private readonly recorder: EventRecorder,
    private readonly expectations: Expectations,
  ) {}

  execute(set: SetView, step: Step): Promise<void> {
    switch (step.type) {
      case 'create':
        return this.create(set, step);
      case 'delete':
        return this.delete(set, step.pod);
      case 'repair':
        return this.repair(set, step.pod, step.repair);
    }
  }

  private async create(set: SetView, step: Extract<Step, { type: 'create' }>): Promise<void> {
    const { pod, missingClaims, terminatingClaims, unmanagedClaims } = step;
    for (const claim of unmanagedClaims) {
      // With upstream's spelling.
      const text = `PersistentVolumeClaim ${claim} has a conflicting OwnerReference that acts as a manging controller, the retention policy is ignored for this claim`;
      this.recorder.event(set, 'Warning', 'ConflictingController', text);
    }
    try {
      await this.createClaims(set, pod, missingClaims, terminatingClaims);
      const created = await this.client.create<Pod>(resources.pods, pod);
      this.expectations.wrote(keyOf(set), created.metadata?.resourceVersion);
    } catch (error) {
      // A former pod with this name still exists.
      if (!hasReason(error, 'AlreadyExists')) this.record(set, 'create', pod, error);
      throw error;
    }
    this.record(set, 'create', pod);
  }

  private async delete(set: SetView, pod: PodView): Promise<void> {
    const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
    this.expectations.deleting(keyOf(set), uid);
    try {
      await this.client.delete(resources.pods, { namespace, name }, { preconditions: { uid } });
    } catch (error) {
      this.expectations.notDeleting(keyOf(set), uid);
      // The pod is already deleted, or has been replaced by one of the same name.
      if (hasReason(error, 'NotFound', 'Conflict')) return;
      this.record(set, 'delete', pod, error);
      throw error;
    }
    this.record(set, 'delete', pod);
  }

  private async repair(set: SetView, pod: PodView, repair: Repair): Promise<void> {
    await this.createClaims(set, pod, repair.missingClaims);
    for (const claim of repair.claimsWithNewOwners) {
      await this.client.update<PersistentVolumeClaim>(resources.persistentVolumeClaims, claim);
    }
    if (repair.pod === undefined) return;
    try {
      const updated = await this.client.update<Pod>(resources.pods, repair.pod);
      this.expectations.wrote(keyOf(set), updated.metadata?.resourceVersion);
    } catch (error) {
      if (!hasReason(error, 'Conflict')) this.record(set, 'update', pod, error);
      throw error;
    }
    this.record(set, 'update', pod);
  }

  /** Tries all claims. Rejects with the errors of those that failed or are still being deleted. */
  private async createClaims(
    set: SetView,
    pod: PodView,
    claims: readonly ClaimView[],
    terminating: readonly string[] = [],
  ): Promise<void> {
    const failures = terminating.map((name) => `pvc ${name} is being deleted`);
    const [podName, setName] = [pod.metadata?.name, set.metadata?.name];
    for (const claim of claims) {
      const name = claim.metadata?.name;
      try {
        await this.client.create<PersistentVolumeClaim>(resources.persistentVolumeClaims, claim);
        const text = `create Claim ${name} Pod ${podName} in StatefulSet ${setName} success`;
        this.recorder.event(set, 'Normal', 'SuccessfulCreate', text);
      } catch (error) {
        if (hasReason(error, 'AlreadyExists')) continue;
        const text = `create Claim ${name} for Pod ${podName} in StatefulSet ${setName} failed error: ${errorMessage(error)}`;
        this.recorder.event(set, 'Warning', 'FailedCreate', text);
        failures.push(`failed to create PVC ${name}: ${errorMessage(error)}`);
      }
    }
    if (failures.length === 0) return;
    throw new Error(failures.length === 1 ? failures[0] : `[${failures.join(', ')}]`);
  }

  private record(set: SetView, verb: 'create' | 'update' | 'delete', pod: PodView, error?: unknown): void {
    const action = `${verb[0]?.toUpperCase()}${verb.slice(1)}`;
    const subject = `${verb} Pod ${pod.metadata?.name} in StatefulSet ${set.metadata?.name}`;
    if (error === undefined) this.recorder.event(set, 'Normal', `Successful${action}`, `${subject} successful`);
    else this.recorder.event(set, 'Warning', `Failed${action}`, `${subject} failed error: ${errorMessage(error)}`);
  }
}
