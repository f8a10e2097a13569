import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { resources } from '#api';
import { UserError } from '#machinery';
import { nameRisk, type PlanFlags, type Risk, runPlan, selectUnaccepted } from '#plans';
import { isPodTerminal } from '#pods';
import { down, type DownOptions } from '../control/down';
import { type CopyHost, type CopyRecord, isSameCopy, namespaceOfCopy } from '../state/copy-host';
import { isClaim, ProjectObjects } from '../state/project-objects';
import { planDialog, type Session } from '../state/session';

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
 * @throws UserError without a terminal and without `yes`, and RisksNotAcceptedError for a copy whose directory may only have moved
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
      const copies = await Promise.all(
        gone.map(async (copy) => {
          const { objects } = open(copy);
          const [owned, pods] = await Promise.all([objects.owned(), objects.list(resources.pods)]);
          const isRunning = !pods.every(isPodTerminal);
          const mayBeInUse = isRunning || (owned.some(isClaim) && !wasRemovedByGit(copy));
          return { copy, claims: owned.filter(isClaim), risks: mayBeInUse ? [describeMoveRisk(copy, isRunning)] : [] };
        }),
      );
      const hasOpenRisk = copies.some(({ risks }) => selectUnaccepted(risks, flags.accept).length > 0);
      if (lacksConsent && gone.length > 0 && !hasOpenRisk)
        throw new UserError(
          `this would delete the data of ${gone.map(({ name, directory }) => `the copy ${name} (${directory})`).join(', ')}; add --yes to do so`,
        );
      return copies;
    },
    plan: (copies) => ({
      kind: 'prune-copies',
      lines:
        copies.length === 0 ? ['No copy has lost its directory.'] : copies.map(({ copy }) => describeRemoval(copy)),
      risks: copies.flatMap(({ risks }) => risks),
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

/** A directory that `mv` has moved far looks like a deleted one. Only `git worktree remove` and `prune` leave a sign. */
function wasRemovedByGit({ worktree }: CopyRecord): boolean {
  // The worktree's folder is `worktrees/NAME` in the repository, which may itself have moved.
  return (
    worktree !== undefined && !existsSync(worktree.gitDirectory) && existsSync(dirname(dirname(worktree.gitDirectory)))
  );
}

function describeMoveRisk(copy: CopyRecord, isRunning: boolean): Risk {
  const { name, project, directory } = copy;
  return {
    name: nameRisk('moved-copy', namespaceOfCopy(copy)),
    harm: `This would delete the ${isRunning ? 'running ' : ''}copy ${name} of ${project}, although ${directory} may only have been moved`,
    safeWay: `If it was moved, first run nestor compose up --copy ${name} in its new place`,
  };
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
