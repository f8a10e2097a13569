import { createHash } from 'node:crypto';
import { isValidLabelValue } from '#machinery';

export const projectLabel = 'compose.nestor.dev/project';
export const serviceLabel = 'compose.nestor.dev/service';
/** On pods that are no replicas of their service. The value names their task, such as `port-forwarder`, `volume-copy`, `pre-start` or `one-off`. */
export const roleLabel = 'compose.nestor.dev/role';
/** On a pod of `run` or `pre_start`: its service, as in `serviceLabel`. */
export const oneOffLabel = 'compose.nestor.dev/one-off-of';
/** On a pod: the milliseconds after its start by which Docker would call it unhealthy. */
export const unhealthyAfterAnnotation = 'compose.nestor.dev/unhealthy-after';
/** On a pod that several services share: a `PodMember` for each, as JSON. */
export const membersAnnotation = 'compose.nestor.dev/members';
/** On a claim: the name that the volume has in Docker. */
export const volumeAnnotation = 'compose.nestor.dev/volume';
/** On a claim that stands for a directory of the project. Docker's `down --volumes` never deletes a directory. */
export const directoryLabel = 'compose.nestor.dev/directory';

export interface PodMember {
  /** As in `serviceLabel`. */
  readonly service: string;
  readonly container: string;
  /** The init containers of its `pre_start`. */
  readonly hooks: readonly string[];
  /** As in `unhealthyAfterAnnotation`. */
  readonly unhealthyAfter?: string;
}

/** Leaves room for suffixes. */
const MAX_NAME_LENGTH = 52;

export function digestOf(value: unknown, length = 16): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, length);
}

/**
 * A name that every kind of object can have: `My_DB` becomes `my-db`.
 * @param siblings other names of the same kind. If one of them has the same result, the changed names get a suffix
 */
export function objectName(name: string, siblings: readonly string[] = []): string {
  const plain = dnsLabel(name);
  const isTaken = plain !== name && siblings.some((other) => other !== name && dnsLabel(other) === plain);
  if (!isTaken && plain.length <= MAX_NAME_LENGTH) return plain;
  return `${plain.slice(0, MAX_NAME_LENGTH - 7)}-${digestOf(name, 6)}`;
}

function dnsLabel(name: string): string {
  const words = name.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return (/^[a-z]/.test(words[0] ?? '') ? words : ['x', ...words]).join('-');
}

/** The name itself, if a label can hold it. */
export function labelValue(name: string): string {
  return isValidLabelValue(name).length === 0 ? name : objectName(name);
}
