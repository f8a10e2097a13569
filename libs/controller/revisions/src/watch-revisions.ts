import { type ControllerRevision, type Resource, resources } from '#api';
import { type Informer, type Watches } from '#controller';
import { type KubernetesObject, controllerOf, formatKey } from '#machinery';

/**
 * Starts the informer for the revisions of a kind of owners. As upstream, only deleted revisions lead to a `reconcile`:
 * copies that clients create take effect with the owner's next change.
 */
export function watchRevisions(watches: Watches, owner: Resource<KubernetesObject>): Informer<ControllerRevision> {
  return watches.handler(resources.controllerRevisions, {
    onDelete: (revision) => {
      const { kind, name = '' } = controllerOf(revision) ?? {};
      if (kind === owner.kind) watches.queue.add(formatKey(revision.metadata.namespace ?? '', name));
    },
  });
}
