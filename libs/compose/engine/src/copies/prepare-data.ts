import { type Project } from '#compose';
import { RisksNotAcceptedError } from '#plans';
import { findTakeoverRisks, recordVolumeOwners } from '../control/directory-risks';
import { type Session } from '../state/session';
import { isNewCopy, seedCopy, type SeedRequest } from './seed-copy';

/**
 * Makes the project's volumes ready for this directory, on a cluster of `nestor up`. Call it after the builds and just before the rollout:
 * a failed build then costs the original of a copy no pause.
 * @throws RisksNotAcceptedError if another directory has started the project since `confirmStart`
 */
export async function prepareData(
  session: Session,
  project: Project,
  request: Omit<SeedRequest, 'project'>,
): Promise<void> {
  const { objects, copy, cluster, reporter } = session;
  const host = cluster.local?.copies;
  if (host === undefined) return;
  const owned = await objects.owned();
  const risks = findTakeoverRisks(session, project, owned);
  if (risks.length > 0) throw new RisksNotAcceptedError(risks);
  await recordVolumeOwners(session, project, owned);
  if (copy === undefined) return;
  if (request.emptyVolumes && !isNewCopy(owned))
    reporter.note(undefined, '--empty-volumes has no effect, because the copy exists; down --volumes deletes its data');
  await seedCopy(session, host, copy, { ...request, project });
}
