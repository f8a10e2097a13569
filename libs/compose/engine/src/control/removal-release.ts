// On servers, `down` and `rm` wait in the project's queue, so that no release runs between their steps.
import { describeRelease, type Removal } from '#compose/releases';
import { errorMessage, hasReason, UserError } from '#machinery';
import { type Deletion } from '#plans';
import { type LiveObject } from '../state/project-objects';
import { createReleaseObject, listReleaseObjects, type LiveRelease, requestCancel } from '../state/release-objects';
import { type Session } from '../state/session';
import { followRelease } from './follow-release';

/** The project's Releases. Undefined if it has no queue, as on a cluster of `nestor up` or another Kubernetes. */
export async function findQueue({ cluster, objects }: Session): Promise<LiveRelease[] | undefined> {
  return cluster.local?.isServer === false ? undefined : listReleaseObjects(objects);
}

/** @param deletions what a plan has said of each claim, in their order */
export function nameClaims(claims: readonly LiveObject[], deletions: readonly Deletion[]): Removal['claims'] {
  return claims.map(({ metadata: { name = '', uid = '' } = {} }, index) => ({
    name,
    uid,
    wayBack: deletions[index]?.wayBack,
  }));
}

/**
 * Resolves with the Release when the controller has carried the removal out. Rejects with `UserError` if it has ended otherwise.
 * @param cancelled the releases to end instead of waiting for them, oldest first
 */
export async function submitRemoval(
  session: Session,
  command: string,
  removal: Removal,
  cancelled: readonly LiveRelease[] = [],
): Promise<LiveRelease> {
  const { objects, reporter, onRelease } = session;
  // First, so that a refusal cancels nothing, and no later release gets ahead.
  const release = await createReleaseObject(objects, { command, down: removal }).catch((error: unknown) => {
    if (!hasReason(error, 'Invalid')) throw error;
    throw new UserError(`${errorMessage(error)}; if the servers are older than this command, upgrade them first`);
  });
  onRelease?.(`The removal goes on without this command; nestor compose cancel ${release.metadata?.name} ends it.`);
  // The last one first, so that none starts when its predecessor ends.
  for (const earlier of cancelled.toReversed()) {
    reporter.say(reporter.escape(`Cancelling ${describeRelease(earlier)}`));
    await requestCancel(objects, earlier, 'down');
  }
  const { phase, failure, message } = await followRelease(session, release);
  onRelease?.(undefined);
  if (phase !== 'Removed') throw new UserError([failure, message].filter(Boolean).join('\n\n'));
  return release;
}
