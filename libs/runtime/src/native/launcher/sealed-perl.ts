/** Resolves with the path of a Perl that containers cannot overwrite (`SyscallHelper.sealedPerl`). */
export type SealedPerl = () => Promise<string>;

interface Command {
  readonly file: string;
  readonly args: readonly string[];
  readonly argv0: string;
}

/** The command that runs a program: with `perl` if given, otherwise directly. */
export async function commandOf(
  program: string,
  args: readonly string[],
  perl: SealedPerl | undefined,
): Promise<Command> {
  if (perl === undefined) return { file: program, args, argv0: program };
  return { file: await perl(), args: ['-w', program, ...args], argv0: 'perl' };
}
