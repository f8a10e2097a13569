import { terminalText, UserError } from '#machinery';

/** A harm that the command would do, and that the user has not asked for. `--yes` does not accept it. */
export interface Risk {
  /**
   * What `--accept` takes: the kind of the risk, and after a colon what it is about, as in `remove-service:worker`.
   * It is the same in each run, and has only characters that a shell leaves alone.
   */
  readonly name: string;
  /** What would happen, as a sentence without its full stop. */
  readonly harm: string;
  /** How to reach the goal without the harm, as a sentence without its full stop. */
  readonly safeWay?: string;
  /** Set if a flag of the command accepts this risk, in place of `--accept`. With that flag, the command leaves the risk out of its plan. */
  readonly flag?: string;
}

/** Builds the name of a risk from names that users have chosen, which may have any characters. */
export function nameRisk(kind: string, ...subject: readonly string[]): string {
  return `${kind}:${subject.join('.').replaceAll(/[^\w./@-]/g, '_')}`;
}

export function selectUnaccepted(risks: readonly Risk[], accepted: readonly string[] = []): Risk[] {
  return risks.filter(({ name }) => !accepted.includes(name));
}

/** Neither a person nor a flag has accepted these risks. Nothing has been changed. */
export class RisksNotAcceptedError extends UserError {
  constructor(readonly risks: readonly Risk[]) {
    const heading = `nothing was changed, because the plan has ${risks.length === 1 ? 'a risk' : `${risks.length} risks`}:`;
    super([heading, ...risks.map(formatRefusedRisk)].join('\n'));
  }
}

function formatRefusedRisk({ name, harm, safeWay, flag = `--accept ${name}` }: Risk): string {
  const lines = [
    `  - ${harm}.`,
    ...(safeWay === undefined ? [] : [`    ${safeWay}.`]),
    `    To accept this, add ${flag}`,
  ];
  return lines.map((line) => terminalText(line)).join('\n');
}
