import { type ControllerRevision, type PodTemplateSpec, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type ControlledIndex, adoptOrRelease, controllerReference } from '#controller';
import {
  type DeepReadonly,
  type KubernetesObject,
  type LabelSelector,
  hasReason,
  ignoring,
  jsonEquals,
  labelSelectorMatcher,
} from '#machinery';
import { contentHash } from './content-hash';
import { type RevisionView, expiredRevisions, nextStep, oldestFirst, templatePatch } from './controller-revision';

/** The fields that StatefulSets and DaemonSets have in common. */
export interface RevisedObject extends KubernetesObject {
  spec?: { selector?: LabelSelector; template?: PodTemplateSpec; revisionHistoryLimit?: number };
  status?: { collisionCount?: number };
}

export interface RevisionHistoryOptions<T extends RevisedObject> {
  /** With the identity of the controller. */
  readonly client: ObjectClient;
  readonly ownerResource: Resource<T>;
  readonly revisions: ControlledIndex<ControllerRevision>;
  readonly hashLabel: string;
  /** Whether revisions in use count towards `revisionHistoryLimit`, as for DaemonSets. */
  readonly isUseCounted?: boolean;
}

/** Upstream's limit, which leaves room for the hash. */
const maxPrefixLength = 223;

/**
 * The history of pod templates, as ControllerRevisions. Names derive from the content, so after a crash or with an outdated cache `ensure`
 * finds the revision that it has already created.
 */
export class RevisionHistory<T extends RevisedObject> {
  constructor(private readonly options: RevisionHistoryOptions<T>) {}

  /** The revisions of an object, oldest first. Adopts matching orphans. */
  async of(owner: DeepReadonly<T>): Promise<RevisionView[]> {
    const { client, ownerResource, revisions } = this.options;
    const selector = labelSelectorMatcher(owner.spec?.selector);
    const claimed = await adoptOrRelease<ControllerRevision, T>({
      client,
      owner,
      ownerResource,
      resource: resources.controllerRevisions,
      candidates: revisions.candidatesOf(owner),
      matches: ({ metadata }) => selector.matches(metadata?.labels),
    });
    return oldestFirst(claimed);
  }

  /**
   * Returns the revision with the owner's current template. Creates it if there is none, or gives it the highest number after a rollback.
   * @param revisions from `of`
   * @returns also the collision count for the owner's status
   */
  async ensure(
    owner: DeepReadonly<T>,
    revisions: readonly RevisionView[],
  ): Promise<{ readonly revision: RevisionView; readonly collisionCount: number }> {
    const collisionCount = owner.status?.collisionCount ?? 0;
    const data = templatePatch(owner.spec?.template);
    const step = nextStep(revisions, data);
    if (step.type === 'create') return this.create(owner, { data, number: step.number, collisionCount });
    if (step.type === 'keep') return { revision: step.revision, collisionCount };
    const renumbered = { ...step.revision, revision: step.to };
    const revision = await this.options.client.update<ControllerRevision>(resources.controllerRevisions, renumbered);
    return { revision, collisionCount };
  }

  /** Deletes the oldest revisions beyond `revisionHistoryLimit`, except those in use. */
  async truncate(
    owner: DeepReadonly<T>,
    revisions: readonly RevisionView[],
    isInUse: (revision: RevisionView) => boolean,
  ): Promise<void> {
    const limit = owner.spec?.revisionHistoryLimit ?? 10;
    const { isUseCounted } = this.options;
    for (const { metadata } of expiredRevisions(revisions, isInUse, limit, isUseCounted)) {
      const { namespace = '', name = '', uid } = metadata ?? {};
      const options = { preconditions: { uid } };
      await ignoring(
        this.options.client.delete(resources.controllerRevisions, { namespace, name }, options),
        'NotFound',
      );
    }
  }

  private async create(
    owner: DeepReadonly<T>,
    wanted: { readonly data: unknown; readonly number: number; readonly collisionCount: number },
  ): Promise<{ readonly revision: RevisionView; readonly collisionCount: number }> {
    const { client, ownerResource, hashLabel } = this.options;
    const { namespace = '', name: ownerName = '', annotations } = owner.metadata ?? {};
    for (let { collisionCount } = wanted; ; collisionCount++) {
      const hash = contentHash(wanted.data, collisionCount);
      const name = `${ownerName.slice(0, maxPrefixLength)}-${hash}`;
      try {
        const revision = await client.create<ControllerRevision>(resources.controllerRevisions, {
          apiVersion: 'apps/v1',
          kind: 'ControllerRevision',
          metadata: {
            namespace,
            name,
            labels: { ...owner.spec?.template?.metadata?.labels, [hashLabel]: hash },
            ...(annotations === undefined ? {} : { annotations }),
            ownerReferences: [controllerReference(ownerResource, owner)],
          },
          data: wanted.data,
          revision: wanted.number,
        });
        return { revision, collisionCount };
      } catch (error) {
        if (!hasReason(error, 'AlreadyExists')) throw error;
      }
      const revision = await client.get(resources.controllerRevisions, { namespace, name });
      if (jsonEquals(revision.data, wanted.data)) return { revision, collisionCount };
    }
  }
}
