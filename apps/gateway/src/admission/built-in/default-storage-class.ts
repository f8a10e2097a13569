import { type PersistentVolumeClaim, type StorageClass } from '#api';
import { type DeepReadonly } from '#machinery';
import { choosesStorageClass, defaultStorageClass } from '#volumes';
import { type ServedResource } from '../../core/resources/served-resource';
import { type AdmissionPlugin } from '../admission';

/** Gives new claims without a class the default one. */
export function defaultStorageClassAdmission(classes: ServedResource): AdmissionPlugin {
  return {
    name: 'DefaultStorageClass',
    mutate({ operation, resource, subresource, object }) {
      const isNewClaim =
        operation === 'CREATE' && subresource === '' && resource.definition.kind === 'PersistentVolumeClaim';
      const claim = object as PersistentVolumeClaim;
      if (!isNewClaim || choosesStorageClass(claim)) return;
      const all = [...classes.cache.range(classes.cache.prefix)].map(
        (entry) => entry.object as DeepReadonly<StorageClass>,
      );
      const name = defaultStorageClass(all)?.metadata?.name;
      if (name !== undefined) claim.spec = { ...claim.spec, storageClassName: name };
    },
  };
}
