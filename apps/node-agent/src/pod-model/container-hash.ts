import { createHash } from 'node:crypto';
import { type ContainerSpec, findContainer, type PodObject } from './pod-containers';

/**
 * Hash of the fields whose change restarts a container. As upstream, only name and image count: other fields are
 * immutable or, like resources, change in place, and new defaults of a later release must not restart containers.
 */
export function containerHash(spec: ContainerSpec): string {
  return createHash('sha256')
    .update(JSON.stringify([spec.name, spec.image]))
    .digest('hex')
    .slice(0, 8);
}

/** Empty if the pod has no such container. */
export function hashOfContainer(pod: PodObject, name: string): string {
  const spec = findContainer(pod, name)?.spec;
  return spec === undefined ? '' : containerHash(spec);
}
