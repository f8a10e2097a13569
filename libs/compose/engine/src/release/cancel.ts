import { describeRelease } from '#compose/releases';
import { UserError } from '#machinery';
import { followRelease } from '../control/follow-release';
import { listUnfinishedReleases, requestCancel } from '../state/release-objects';
import { type ApiSession } from '../state/session';

export interface CancelOptions {
  /** The name of one Release, or its number. Default: all that run or wait. */
  readonly release?: string;
  /** False: the services stay as they are. */
  readonly rollback?: boolean;
}

/** Ends releases, and resolves when the last release that worked serves again. */
export async function cancel(session: ApiSession, options: CancelOptions): Promise<void> {
  const { objects, reporter } = session;
  const unfinished = await listUnfinishedReleases(objects);
  const chosen = unfinished.filter(
    ({ metadata, status }) =>
      options.release === undefined || [metadata?.name, String(status?.number)].includes(options.release),
  );
  if (chosen.length === 0 && options.release !== undefined)
    throw new UserError(`release ${options.release} neither runs nor waits; see nestor compose releases`);
  if (chosen.length === 0) return reporter.say(`No release of ${objects.project} runs or waits`);
  // The last one first, so that none starts when its predecessor ends.
  for (const release of chosen.toReversed())
    await requestCancel(objects, release, options.rollback === false ? 'keep' : 'return');
  for (const release of chosen) {
    reporter.say(reporter.escape(`Cancelling ${describeRelease(release)}`));
    const { phase, message, returning, returnedTo } = await followRelease(
      session,
      release,
      release.status?.log?.length,
    );
    if (phase !== 'Cancelled')
      throw new UserError(`${describeRelease(release)} had ended already, as ${phase}; see nestor compose releases`);
    if (returning !== undefined && returnedTo === undefined && options.rollback !== false)
      throw new UserError(message ?? '');
    reporter.say(message ?? '');
  }
}
