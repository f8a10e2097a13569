import { type PersistentVolumeClaim, type StorageClass } from '#api';
import { compareQuantities, type DeepReadonly, parseQuantity } from '#machinery';
import { storageClassOf } from '#volumes';
import { type AdmissionPlugin, type LookUp, refusal } from '../admission';

type Claim = DeepReadonly<PersistentVolumeClaim>;

/** Allows a claim to ask for more storage only if its StorageClass allows expansion. The validation of claims requires that it is bound. */
export function claimResizeAdmission(lookUp: LookUp<StorageClass>): AdmissionPlugin {
  return {
    name: 'PersistentVolumeClaimResize',
    async validate(request) {
      const { operation, resource, subresource } = request;
      if (operation !== 'UPDATE' || subresource !== '' || resource.definition.kind !== 'PersistentVolumeClaim') return;
      const claim = request.object as Claim;
      const old = request.old as Claim;
      if (compareQuantities(requested(claim), requested(old)) <= 0) return;
      const name = storageClassOf(claim);
      const storageClass = name === '' || name !== storageClassOf(old) ? undefined : await lookUp('', name);
      if (storageClass?.allowVolumeExpansion === true) return;
      const text =
        'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize';
      throw refusal(request, text);
    },
  };
}

function requested({ spec }: Claim): ReturnType<typeof parseQuantity> {
  return parseQuantity(spec?.resources?.requests?.storage ?? '0');
}
