import { statSync } from 'node:fs';
import { UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { down, type DownOptions } from '../control/down';
import { type CopyHost, type CopyRecord, isSameCopy, namespaceOfCopy } from '../state/copy-host';
import { isClaim, ProjectObjects } from '../state/project-objects';
import { planDialog, type Session } from '../state/session';

const movedAdvice =
  'To keep a copy whose directory was moved, first run nestor compose up --copy NAME in its new place';

/** `down`. With `--volumes` for a whole copy, it removes all that the copy has: also volumes that no service mounts, and its images. */
export async function downProjectOrCopy(
  session: Session,
  named: readonly string[],
  options: DownOptions,
): Promise<void> {
  const { copy, cluster } = session;
  const host = cluster.local?.copies;
  if (copy === undefined || host === undefined || named.length > 0 || options.volumes !== true)
    return down(session, named, options);
  if (!(await host.readRecords()).some((one) => isSameCopy(one, copy)))
    session.reporter.note(undefined, `no copy ${copy.name} is recorded; nestor compose ls lists the copies`);
  await down(openWhole(session, copy), [], options);
  if (options.dryRun === true) return;
  await removeImages(session, host, copy);
  await host.updateRecords((records) => {
    const others = records.filter((one) => !isSameCopy(one, copy));
    const hasOtherOwner = others.some(
      (one) => one.ownsDirectory && one.directory === copy.directory && one.project === copy.project,
    );
    return copy.ownsDirectory && !hasOtherOwner ? records : others;
  });
}

/**
 * Removes the copies whose directory is gone, with their volumes. Resolves with them, also in a dry run.
 * @throws UserError without a terminal and without `yes`, because a directory that `mv` has moved far also seems to be gone
 */
export async function pruneCopies(
  session: Omit<Session, 'objects'>,
  host: CopyHost,
  clock: ProjectObjects['clock'],
  flags: PlanFlags,
): Promise<CopyRecord[]> {
  const open = (copy: CopyRecord): Session => ({
    ...session,
    copy,
    objects: new ProjectObjects(session.cluster.client, clock, copy.project, namespaceOfCopy(copy)),
  });
  let gone: CopyRecord[] = [];
  const dialog = planDialog(session);
  const lacksConsent = dialog.isInteractive !== true && flags.yes !== true && flags.dryRun !== true;
  await runPlan(dialog, flags, {
    collect: async () => {
      gone = (await host.readRecords()).filter(isDirectoryGone);
      if (lacksConsent && gone.length > 0)
        throw new UserError(
          `this would delete the data of ${gone.map(({ name, directory }) => `the copy ${name} (${directory})`).join(', ')}; add --yes to do so. ${movedAdvice}`,
        );
      return Promise.all(
        gone.map(async (copy) => ({ copy, claims: (await open(copy).objects.owned()).filter(isClaim) })),
      );
    },
    plan: (copies) => ({
      kind: 'prune-copies',
      lines:
        copies.length === 0
          ? ['No copy has lost its directory.']
          : [...copies.map(({ copy }) => describeRemoval(copy)), `${movedAdvice}.`],
      deletes: copies.flatMap(({ copy, claims }) =>
        claims.map(({ metadata }) => ({
          what: `the volume ${metadata?.name} of the copy ${copy.name}, with its data`,
        })),
      ),
      reliesOn: copies.flatMap(({ claims }) => claims.map(({ metadata }) => metadata?.uid)),
      question: copies.length > 0 ? 'Remove these copies?' : undefined,
    }),
    apply: async (_, copies) => {
      for (const { copy } of copies) {
        await down({ ...open(copy), prompt: undefined }, [], { volumes: true });
        await removeImages(session, host, copy);
        await host.updateRecords((records) => records.filter((one) => !isSameCopy(one, copy)));
      }
    },
  });
  return gone;
}

function describeRemoval({ name, project, directory }: CopyRecord): string {
  return `This removes the copy ${name} of ${project}, because ${directory} is gone.`;
}

/** Other errors than a missing path are thrown, because a directory that cannot be read may still be there. */
export function isDirectoryGone({ directory }: CopyRecord): boolean {
  return statSync(directory, { throwIfNoEntry: false }) === undefined;
}

/** A session without files, which means everything in the copy's namespace. */
function openWhole(session: Session, copy: CopyRecord): Session {
  const { client, clock, directory } = session.objects;
  const objects = new ProjectObjects(client, clock, copy.project, namespaceOfCopy(copy), undefined, [], directory);
  return { ...session, objects, project: undefined };
}

async function removeImages({ reporter }: Pick<Session, 'reporter'>, host: CopyHost, copy: CopyRecord): Promise<void> {
  await host.removeImages(copy.images).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    reporter.note(undefined, `the images of the copy ${copy.name} are kept: ${error.message}`);
  });
}
