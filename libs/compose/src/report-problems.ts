// Puts the notes and errors of a project into words, with file and line.
import { relative } from 'node:path';
import { appendTo, terminalText, UserError } from '#machinery';
import { ComposeError, type Position, type Note } from './problems';

/** The name that a note is about. It affects only the layout. */
const subjectPattern = /(?<=^(?:services|jobs|networks|volumes|configs|secrets)\.|^the variable )[\w-]+/;

/** Prints each note once. Notes of one synchronous step that differ only in their service or variable share a line. */
export function groupNotes(print: (line: string) => void): Note {
  const seen = new Set<string>();
  const groups = new Map<string, { position?: Position; message: string; subject: string }[]>();
  const flush = (): void => {
    for (const [first, ...others] of groups.values()) {
      const also = others.length === 0 ? '' : ` (also: ${others.map(({ subject }) => subject).join(', ')})`;
      print(`Note: ${located(first?.position, `${first?.message}${also}`)}`);
    }
    groups.clear();
  };
  return (position, message) => {
    if (seen.has(message)) return;
    seen.add(message);
    if (groups.size === 0) queueMicrotask(flush);
    appendTo(groups, message.replace(subjectPattern, '*'), {
      position,
      message,
      subject: subjectPattern.exec(message)?.[0] ?? '',
    });
  };
}

/** Returns other errors than `ComposeError` as they are. */
export function asUserError(error: unknown): unknown {
  if (!(error instanceof ComposeError)) return error;
  const distinct = [error, ...error.others].filter(
    (one, index, all) => all.findIndex(({ message }) => message === one.message) === index,
  );
  return new UserError(distinct.map(({ position, message }) => located(position, message)).join('\n'));
}

function located(position: Position | undefined, message: string): string {
  if (position === undefined) return terminalText(message);
  const file = relative(process.cwd(), position.file);
  return terminalText(`${file.startsWith('..') ? position.file : file}:${position.line}: ${message}`);
}
