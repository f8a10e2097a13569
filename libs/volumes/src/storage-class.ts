import { type PersistentVolume, type PersistentVolumeClaim, type StorageClass } from '#api';
import { type DeepReadonly } from '#machinery';

const classAnnotation = 'volume.beta.kubernetes.io/storage-class';
export const defaultClassAnnotations = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

/** The name of the class, '' if there is none. The older annotation takes precedence over the field. */
export function storageClassOf({ metadata, spec }: DeepReadonly<PersistentVolumeClaim | PersistentVolume>): string {
  return metadata?.annotations?.[classAnnotation] ?? spec?.storageClassName ?? '';
}

/** Whether the user chose a class. The class '' counts: it means that no volume is to be provisioned. */
export function choosesStorageClass({ metadata, spec }: DeepReadonly<PersistentVolumeClaim>): boolean {
  return metadata?.annotations?.[classAnnotation] !== undefined || spec?.storageClassName !== undefined;
}

/** The newest of the classes that are marked as default. Among equally old ones, the first by name. */
export function defaultStorageClass(
  classes: Iterable<DeepReadonly<StorageClass>>,
): DeepReadonly<StorageClass> | undefined {
  const createdAt = ({ metadata }: DeepReadonly<StorageClass>): number => Date.parse(metadata?.creationTimestamp ?? '');
  const nameOf = ({ metadata }: DeepReadonly<StorageClass>): string => metadata?.name ?? '';
  const [newest] = [...classes]
    .filter(({ metadata }) => defaultClassAnnotations.some((name) => metadata?.annotations?.[name] === 'true'))
    .sort((a, b) => createdAt(b) - createdAt(a) || (nameOf(a) < nameOf(b) ? -1 : 1));
  return newest;
}
