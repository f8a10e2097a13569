import { type PersistentVolumeClaim, type Pod, type Volume } from '#api';
import { type DeepReadonly } from '#machinery';
import { volumeAnnotations } from './annotations';

/** The name of the claim that a volume of a pod uses. A generic ephemeral volume has a claim of its own. Undefined for volumes without a claim. */
export function claimNameOf(
  { metadata }: DeepReadonly<Pick<Pod, 'metadata'>>,
  { name, persistentVolumeClaim, ephemeral }: DeepReadonly<Volume>,
): string | undefined {
  if (persistentVolumeClaim !== undefined) return persistentVolumeClaim.claimName;
  return ephemeral === undefined ? undefined : `${metadata?.name ?? ''}-${name}`;
}

/** Whether the claim was created for an ephemeral volume of the pod, and not by a user or for an earlier pod with the same name. */
export function isClaimOf({ metadata }: DeepReadonly<PersistentVolumeClaim>, pod: DeepReadonly<Pod>): boolean {
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true);
  return owner !== undefined && owner.uid === pod.metadata?.uid;
}

/** The annotations for the volume of a claim, if that is the claim of a generic ephemeral volume. */
export function ephemeralMark({ metadata }: DeepReadonly<PersistentVolumeClaim>): Record<string, string> {
  // A StatefulSet makes a pod the owner of its claims too, but they have a volume by then.
  const isOfPod = metadata?.ownerReferences?.some(({ kind, controller }) => kind === 'Pod' && controller);
  return isOfPod ? { [volumeAnnotations.ephemeral]: 'true' } : {};
}
