import { basename } from 'node:path';
import { objectName, type Project } from '#compose';
import { UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { isDeclared } from '../control/removal';
import { hasPods, type LiveObject, ProjectObjects } from '../state/project-objects';
import { type Session } from '../state/session';
import { findWorktrees } from '../state/worktrees';

const MAX_OFFERED_NAME_LENGTH = 30;

/**
 * Asks before a command replaces the services that another worktree of the repository has started. Without a terminal it only warns,
 * because scripts do that on purpose.
 * @returns the name of the copy that the user wants instead
 * @throws UserError if the user declines
 */
export async function confirmWorktree(
  session: Session,
  project: Project,
  flags: PlanFlags,
): Promise<string | undefined> {
  const { objects, prompt, reporter } = session;
  const worktrees = findWorktrees(project.directory);
  if (worktrees === undefined || worktrees.others.length === 0) return undefined;
  const workloads = (await objects.owned()).filter(
    (one) => hasPods(one) && isDeclared(one, project) && !objects.sharesFileWith(one),
  );
  const first = findStartingWorktree(objects, project.directory, project.files, workloads);
  if (first === undefined) return undefined;
  const name = suggestName(worktrees.root, project.name);
  const situation = `${project.name} runs from the worktree ${first}`;
  if (prompt?.isInteractive !== true || prompt.confirm === undefined || flags.yes === true || flags.dryRun === true) {
    reporter.note(
      undefined,
      `${situation}, so this command uses its data, and may replace its services; --copy ${name} runs a copy beside them`,
    );
    return undefined;
  }
  reporter.say(reporter.escape(`The project ${situation}. This command would replace its services, and use its data.`));
  if (await prompt.confirm(`Run a copy beside them instead, as with --copy ${name}?`)) return name;
  throw new UserError('nothing was changed; add --copy NAME for a copy, or --yes to replace the services');
}

/** The project's directory in another worktree, if an `up` there has declared one of the objects. */
export function findStartingWorktree(
  { client, clock, project, namespace }: ProjectObjects,
  directory: string,
  files: readonly string[],
  declared: readonly LiveObject[],
): string | undefined {
  const worktree = findWorktrees(directory)?.others.find((other) => {
    const filesThere = files.map((file) => other.translate(file));
    const there = new ProjectObjects(client, clock, project, namespace, filesThere);
    return declared.some((one) => there.sharesFileWith(one));
  });
  return worktree?.translate(directory);
}

/** `fix-42` for the worktree `shop-fix-42` of the project `shop`. */
function suggestName(root: string, project: string): string {
  const name = objectName(basename(root));
  const prefix = `${objectName(project)}-`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  return short.slice(0, MAX_OFFERED_NAME_LENGTH).replaceAll(/-+/g, '-').replace(/-$/, '');
}
