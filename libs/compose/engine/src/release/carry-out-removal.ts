// Carries a Release of `down` or `rm` from its start to its end.
import { findCurrent, type Removal } from '#compose/releases';
import { errorMessage, formatTime } from '#machinery';
import { removeProject } from '../control/remove-project';
import { takeSnapshot } from '../control/snapshot';
import { gitStateOf, hasContent, listHistory, listRecords, readRecord } from '../state/records';
import { type ApiSession } from '../state/session';
import { recordLeftImages } from './downgrades';
import { type StatusChange } from './journal';
import { recordMounts } from './moved-mounts';
import { addRecord } from './record-release';
import { type ReleaseJob } from './release-job';

const afterStop =
  'What it has removed stays removed. Repeat the command, or run nestor compose up to bring the services back.';

/** Resolves when the journal has the final phase. Nothing is rolled back, because the author wants the services gone. */
export async function carryOutRemoval(
  session: ApiSession,
  job: Omit<ReleaseJob, 'content'>,
  removal: Removal,
): Promise<void> {
  const { journal } = job;
  const end = (change: StatusChange): Promise<void> =>
    journal.save({ message: null, ...change, finishedAt: formatTime(session.objects.clock.now()) });
  if (job.spec.cancel !== undefined)
    return end({ phase: 'Cancelled', message: `The removal was cancelled halfway. ${afterStop}` });
  try {
    await journal.save({ phase: 'Running', message: null });
    const { objects } = session;
    const [now, records] = await Promise.all([takeSnapshot(objects), listRecords(objects)]);
    await recordLeftImages(objects, { ...now, records });
    await recordMounts(objects, now);
    await removeProject(session, removal, () => journal.save({}));
  } catch (error) {
    if (job.isTemporary(error)) throw error;
    return end({ phase: 'Failed', failure: errorMessage(error), message: afterStop });
  }
  const number = await recordRemainder(session, job).catch((error: unknown) => {
    if (job.isTemporary(error)) throw error;
    // A full quota must not prevent a removal. The release before it is still the way back.
    session.reporter.note(
      undefined,
      `the next release records what remains, because this cannot: ${errorMessage(error)}`,
    );
    return undefined;
  });
  await end({ phase: 'Removed', number });
}

/** Resolves with the number of the record. What remains of a release that has stopped halfway is no state to return to. */
async function recordRemainder(
  { objects }: ApiSession,
  { id, author, spec }: Omit<ReleaseJob, 'content'>,
): Promise<number | undefined> {
  const [now, history] = await Promise.all([takeSnapshot(objects), listHistory(objects)]);
  const current = findCurrent(history);
  if (current === undefined || !hasContent(current)) return undefined;
  if (current.digest === now.digest && current.id !== id) return undefined;
  const { dependencies } = await readRecord(objects, current);
  const facts = { id, author, command: spec.command, ...gitStateOf(current), dependencies };
  return (await addRecord(objects, history.filter(hasContent), now, { ...facts, status: 'deployed' }))?.number;
}
