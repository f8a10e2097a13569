import { type DeepReadonly, type KubernetesObject, serviceUnavailable } from '#machinery';
import { belongsTo, type Incarnation, incarnationOf } from './incarnation';

type AnyObject = DeepReadonly<KubernetesObject>;

/** On a cluster-scoped object that a controller keeps for a namespace: the UID of that Namespace. */
export const namespaceUidAnnotation = 'nestor.dev/namespace-uid';

/** Whether a cluster-scoped object was made for this incarnation of the namespace. */
export function isKeptFor(namespace: AnyObject | undefined, { metadata }: AnyObject): boolean {
  const namespaceUid = metadata?.annotations?.[namespaceUidAnnotation];
  return belongsTo(incarnationOf(namespace), { namespaceUid, time: Date.parse(metadata?.creationTimestamp ?? '') });
}

/**
 * Finds the incarnation for which a user's permission holds. RBAC knows a namespace only by its name, so the Namespace must be the same
 * before and after the review.
 * @param readNamespace must not use a cache
 * @param review gets the UID of the Namespace; its errors are passed on
 * @throws ServiceUnavailable if the namespace was deleted or created meanwhile
 */
export async function reviewInIncarnation<Verdict>(
  readNamespace: () => Promise<AnyObject | undefined>,
  review: (namespaceUid: string | undefined) => Promise<Verdict>,
): Promise<{ readonly incarnation: Incarnation; readonly verdict: Verdict }> {
  const uid = (await readNamespace())?.metadata?.uid;
  const verdict = await review(uid);
  const namespace = await readNamespace();
  if (namespace?.metadata?.uid !== uid)
    throw serviceUnavailable('the namespace was just deleted or created; try again');
  return { incarnation: incarnationOf(namespace), verdict };
}
