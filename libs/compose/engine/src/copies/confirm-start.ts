// What `up`, `run` and `watch` ask on a cluster of `nestor up`, before they record, build or start anything.
import { type Project } from '#compose';
import { type PlanFlags, type Risk, runPlan, selectUnaccepted } from '#plans';
import { findTakeoverRisks, suggestCopyName } from '../control/directory-risks';
import { ProjectObjects } from '../state/project-objects';
import { describeProject, planDialog, type Session } from '../state/session';
import { findOriginalAddresses } from './original-addresses';
import { checkCopyIsFree } from './record-copy';
import { findSharedFiles } from './shared-files';

type StartFlags = PlanFlags & { readonly removeOrphans?: boolean };

/** On a terminal, offers a copy in place of taking over from another directory. Resolves with the copy's name if the user wants it. */
export async function offerCopy(session: Session, project: Project, flags: StartFlags): Promise<string | undefined> {
  const { objects, copy, prompt, reporter } = session;
  const canAsk = prompt?.isInteractive === true && flags.yes !== true && flags.dryRun !== true;
  if (!canAsk || copy !== undefined || objects.directory === undefined) return undefined;
  const [risk] = selectUnaccepted(findTakeoverRisks(session, project, await objects.owned(), flags), flags.accept);
  if (risk === undefined) return undefined;
  const name = suggestCopyName(project);
  reporter.say(reporter.escape(`${risk.harm}.`));
  return (await prompt.confirm?.(`Run a separate copy instead, as with --copy ${name}?`)) ? name : undefined;
}

/**
 * Has the risks for other directories and for the original of a copy accepted. A dry run only names them.
 * @param project with the published ports of its files
 * @returns the session in which the command goes on
 * @throws RisksNotAcceptedError
 */
export async function confirmStart(session: Session, project: Project, flags: StartFlags): Promise<Session> {
  const { objects, copy, reporter } = session;
  const { client, clock, namespace, files, paths, directory } = objects;
  if (directory === undefined) return session;
  if (copy !== undefined) checkCopyIsFree(copy, directory.path);
  const collect = async (): Promise<{ takeovers: Risk[]; risks: Risk[] }> => {
    const owned = await objects.owned();
    const takeovers = findTakeoverRisks(session, project, owned, flags);
    const shared = copy
      ? [...findSharedFiles(project, copy, owned), ...findOriginalAddresses(project, copy, owned)]
      : [];
    return { takeovers, risks: [...takeovers, ...shared] };
  };
  if (flags.dryRun === true) {
    for (const { name, harm, safeWay, flag = `--accept ${name}` } of selectUnaccepted(
      (await collect()).risks,
      flags.accept,
    ))
      reporter.note(undefined, `the command needs ${flag}, or your consent on a terminal. ${harm}. ${safeWay}`);
    return session;
  }
  const takesOver = await runPlan(planDialog(session), flags, {
    collect,
    plan: ({ risks }) => ({ kind: 'compose-start', lines: [`This starts ${describeProject(session)}.`], risks }),
    apply: async (_, { takeovers }) => takeovers.length > 0,
    isQuiet: true,
  });
  if (takesOver !== true) return session;
  const accepted = { ...directory, mayTakeOver: true };
  return { ...session, objects: new ProjectObjects(client, clock, objects.project, namespace, files, paths, accepted) };
}
