import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring } from '#machinery';
import { type PodView, trackingFinalizer } from './job-pod';

/** @returns the pod as written, or undefined if it no longer exists. Rejects with Conflict if it is not `unchanged`. */
export function removeTrackingFinalizer(
  client: ObjectClient,
  { metadata }: PodView,
  condition?: 'unchanged',
): Promise<PodView | undefined> {
  const { namespace = '', name = '', uid, resourceVersion } = metadata ?? {};
  const patch = {
    metadata: {
      uid,
      ...(condition === undefined ? {} : { resourceVersion }),
      '$deleteFromPrimitiveList/finalizers': [trackingFinalizer],
    },
  };
  return ignoring(client.patch<Pod>(resources.pods, { namespace, name }, 'strategic', patch), 'NotFound');
}
