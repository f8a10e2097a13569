import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  ApiError,
  type DeepReadonly,
  type KubernetesObject,
  asError,
  errorMessage,
  hasReason,
  keyOf,
} from '#machinery';
import { type EventRecorder } from './event-recorder';
import { type Expectations } from './expectations';
import { slowStart } from './slow-start';

type PodView = DeepReadonly<Pod>;

export interface PodControlOptions {
  readonly client: ObjectClient;
  readonly recorder: EventRecorder;
  /** Learn of every write, under the key of the owner. */
  readonly expectations: Expectations;
}

/**
 * Creates and deletes the pods of a workload, and records upstream's events about it. The methods never reject; they resolve to the first
 * error, which the caller may report in the owner's status before it throws it.
 */
export class PodControl {
  /** Keys of owners for whom a pod may have been created although the request failed. */
  private readonly unclear = new Set<string>();

  constructor(private readonly options: PodControlOptions) {}

  /**
   * Creates pods in growing batches, and stops after a failure. In a namespace that is being deleted it does nothing.
   * @param onResult is called for each attempt
   */
  async create(
    owner: DeepReadonly<KubernetesObject>,
    pods: readonly PodView[],
    onResult?: (isSuccess: boolean) => void,
  ): Promise<Error | undefined> {
    const { client, recorder, expectations } = this.options;
    const key = keyOf(owner);
    if (this.unclear.has(key)) {
      return (await this.expectUnclear(owner)) ?? new Error('a pod may exist that the cache does not show yet');
    }
    const { error } = await slowStart(pods.length, async (index) => {
      try {
        const created = await client.create<Pod>(resources.pods, pods[index]!);
        expectations.wrote(key, created.metadata?.resourceVersion);
        recorder.event(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${created.metadata?.name}`);
        onResult?.(true);
      } catch (failure) {
        if (!isRejection(failure)) this.unclear.add(key);
        if (!isNamespaceTerminating(failure)) {
          onResult?.(false);
          recorder.event(owner, 'Warning', 'FailedCreate', `Error creating: ${errorMessage(failure)}`);
        }
        throw failure;
      }
    });
    if (this.unclear.has(key)) await this.expectUnclear(owner);
    // A terminating namespace accepts no pods: retrying is useless.
    return error === undefined || isNamespaceTerminating(error) ? undefined : asError(error);
  }

  /** Lets the owner wait until the cache shows every pod that exists now. Resolves to the error if that is unknown. */
  private async expectUnclear(owner: DeepReadonly<KubernetesObject>): Promise<Error | undefined> {
    const key = keyOf(owner);
    try {
      const { metadata } = await this.options.client.list(resources.pods, {
        namespace: owner.metadata?.namespace ?? '',
        limit: 1,
      });
      this.options.expectations.wrote(key, metadata.resourceVersion);
      this.unclear.delete(key);
      return undefined;
    } catch (error) {
      return asError(error);
    }
  }

  /** Deletes pods in parallel. Pods that no longer exist are no error. */
  async delete(owner: DeepReadonly<KubernetesObject>, pods: readonly PodView[]): Promise<Error | undefined> {
    const { client, recorder, expectations } = this.options;
    const results = await Promise.allSettled(
      pods.map(async ({ metadata }) => {
        const { namespace = '', name = '', uid = '' } = metadata ?? {};
        expectations.deleting(keyOf(owner), uid);
        try {
          await client.delete(resources.pods, { namespace, name }, { preconditions: { uid } });
          recorder.event(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${name}`);
        } catch (error) {
          expectations.notDeleting(keyOf(owner), uid);
          // The pod is already deleted, or has been replaced by one of the same name.
          if (hasReason(error, 'NotFound', 'Conflict')) return;
          recorder.event(owner, 'Warning', 'FailedDelete', `Error deleting: ${errorMessage(error)}`);
          throw error;
        }
      }),
    );
    const failure = results.find((result) => result.status === 'rejected');
    return failure === undefined ? undefined : asError(failure.reason);
  }
}

/** The creation failed because the namespace is being deleted. It accepts no objects, so retrying is useless. */
export function isNamespaceTerminating(error: unknown): boolean {
  const causes = error instanceof ApiError ? (error.status.details?.causes ?? []) : [];
  return causes.some(({ reason }) => reason === 'NamespaceTerminating');
}

/** The server has responded that it did not create the object. After other errors it may exist. */
function isRejection(error: unknown): boolean {
  return error instanceof ApiError && error.code < 500;
}
