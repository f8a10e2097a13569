import { type DeepReadonly, type KubernetesObject, type Stored, controllerOf } from '#machinery';
import { type CacheView } from './expectations';
import { type Informer } from './informer';

const indexName = 'controller';
const orphanPrefix = 'orphan in ';

type Owner = DeepReadonly<KubernetesObject>;

/** Finds objects by their controller without scanning the cache. */
export interface ControlledIndex<T> {
  /** Objects with a controller reference to the owner's UID. */
  controlledBy(owner: Owner): readonly Stored<T>[];
  /** These objects, and the orphans in the owner's namespace: the candidates for `adoptOrRelease`. */
  candidatesOf(owner: Owner): readonly Stored<T>[];
  /** The owner's objects for `Expectations`. @param isPresent default: whether the object is not being deleted */
  viewOf(owner: Owner, isPresent?: (object: Stored<T>) => boolean): CacheView;
}

/** Adds the index to a shared informer, unless it has it already. */
export function indexByController<T extends KubernetesObject>(informer: Informer<T>): ControlledIndex<T> {
  const { lister } = informer;
  const orphanOf = ({ metadata }: Owner): string => `${orphanPrefix}${metadata?.namespace ?? ''}`;
  informer.addIndex(indexName, (object) => [controllerOf(object)?.uid ?? orphanOf(object)]);
  const controlledBy = ({ metadata }: Owner): readonly Stored<T>[] => lister.byIndex(indexName, metadata?.uid ?? '');
  return {
    controlledBy,
    candidatesOf: (owner) => [...controlledBy(owner), ...lister.byIndex(indexName, orphanOf(owner))],
    viewOf(owner, isPresent = ({ metadata }) => metadata.deletionTimestamp === undefined) {
      let present: Set<string> | undefined;
      const uids = (): string[] => controlledBy(owner).flatMap((one) => (isPresent(one) ? one.metadata.uid : []));
      return { revision: informer.revision(), isGone: (uid) => !(present ??= new Set(uids())).has(uid) };
    },
  };
}
