import { type Pod } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { goStruct, sameStruct } from '../validation/go-struct';
import { unifiedDiff } from '../validation/unified-diff';
import { validateMirror } from './pod-update-validation';
import { specOf, validatePod } from './pod-validation';

const spec = FieldPath.of('spec');

export function isStatic(pod: DeepReadonly<Pod>): boolean {
  return pod.metadata?.annotations?.['kubernetes.io/config.mirror'] !== undefined;
}

/** `pods/ephemeralcontainers`: containers can be added, but not changed or removed. */
export function validateEphemeralContainersUpdate(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod>): FieldError[] {
  const errors = [...validatePod(pod), ...validateMirror(pod, old)];
  if (isStatic(old)) return [...errors, field.forbidden('', 'static pods do not support ephemeral containers')];
  const path = spec.child('ephemeralContainers');
  const containers = specOf(pod).ephemeralContainers ?? [];
  for (const before of specOf(old).ephemeralContainers ?? []) {
    const now = containers.find(({ name }) => name === before.name);
    const name = JSON.stringify(before.name);
    if (now === undefined) {
      errors.push(field.forbidden(path, `existing ephemeral containers ${name} may not be removed\n`));
    } else if (!sameStruct(now, before, 'EphemeralContainer')) {
      const diff = unifiedDiff(goStruct(before, 'EphemeralContainer'), goStruct(now, 'EphemeralContainer'));
      errors.push(field.forbidden(path, `existing ephemeral containers ${name} may not be changed\n${diff}`));
    }
  }
  return errors;
}
