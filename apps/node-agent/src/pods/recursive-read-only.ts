import { type VolumeMount } from '#api';
import { type DeepReadonly } from '#machinery';
import { type RuntimeInfo } from '#runtime';
import { type PodObject } from './pod-containers';

/** Runtimes report the feature for their default handler only, so pods with a RuntimeClass do not get it. */
export function supportsRecursiveReadOnly({ spec }: PodObject, info: RuntimeInfo | undefined): boolean {
  return info?.hasRecursiveReadOnlyMounts === true && (spec?.runtimeClassName ?? '') === '';
}

export function wantsRecursiveReadOnly({ recursiveReadOnly }: DeepReadonly<VolumeMount>): boolean {
  return recursiveReadOnly === 'Enabled' || recursiveReadOnly === 'IfPossible';
}
