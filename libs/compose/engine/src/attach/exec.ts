import { wrapCommand } from '#compose';
import { type Status, UserError } from '#machinery';
import { execUserPrefix } from '#pods';

export interface ProcessOptions {
  /** `NAME=value`, or only the name of one of the user's variables. */
  readonly env?: readonly string[];
  readonly workdir?: string;
  readonly user?: string;
}

export function commandOf(
  given: readonly string[],
  { env = [], workdir, user }: ProcessOptions,
  userEnv: NodeJS.ProcessEnv = {},
): string[] {
  const variables = env.map((entry) => (entry.includes('=') ? entry : `${entry}=${userEnv[entry] ?? ''}`));
  return [...(user ? [`${execUserPrefix}${user}`] : []), ...wrapCommand(given, variables, workdir)];
}

export function exitCodeOf(result: Status | undefined): number {
  if (result === undefined) throw new UserError('the connection closed before the command had ended');
  const { status, message, details } = result;
  if (status === 'Success') return 0;
  const code = details?.causes?.find(({ reason }) => String(reason) === 'ExitCode')?.message;
  if (code === undefined) throw new UserError(`cannot run the command: ${message}`);
  return Number(code);
}
