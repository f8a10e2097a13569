import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, jsonEquals } from '#machinery';
import { type RevisionView } from '#controller/revisions';
import { type PodView, hashLabel } from './daemon-pod';

/**
 * Deletes other revisions with the same template as `kept`, which clients may have copied. Their pods get the hash of `kept`
 * first, because they would be outdated otherwise.
 * @returns the remaining revisions
 */
export async function mergeRevisions(
  client: ObjectClient,
  kept: RevisionView,
  revisions: readonly RevisionView[],
  pods: readonly PodView[],
): Promise<readonly RevisionView[]> {
  const isDuplicate = (revision: RevisionView): boolean =>
    revision.metadata?.name !== kept.metadata?.name && jsonEquals(revision.data, kept.data);
  const duplicates = revisions.filter(isDuplicate);
  if (duplicates.length === 0) return revisions;
  const hashes = new Set(duplicates.map(hashOf));
  const hash = hashOf(kept);
  for (const { metadata } of pods) {
    const own = metadata?.labels?.[hashLabel];
    if (own === undefined || own === hash || !hashes.has(own)) continue;
    const { namespace = '', name = '', uid } = metadata ?? {};
    const patch = { metadata: { uid, labels: { [hashLabel]: hash } } };
    await ignoring(client.patch<Pod>(resources.pods, { namespace, name }, 'merge', patch), 'NotFound');
  }
  for (const { metadata } of duplicates) {
    const { namespace = '', name = '', uid } = metadata ?? {};
    const options = { preconditions: { uid } };
    await ignoring(client.delete(resources.controllerRevisions, { namespace, name }, options), 'NotFound');
  }
  return revisions.filter((revision) => !duplicates.includes(revision));
}

/** The value of `controller-revision-hash` in the labels of the revision's pods. */
export function hashOf({ metadata }: RevisionView): string {
  return metadata?.labels?.[hashLabel] ?? metadata?.name ?? '';
}
