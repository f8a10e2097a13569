import { relative } from 'node:path';
import { ComposeError, objectName, type Position, type ProjectOptions, type Warn } from '#compose';
import { appendTo, terminalText, UserError } from '#machinery';

/** The name that a warning is about. It affects only the layout. */
const subjectPattern = /(?<=^(?:services|networks|volumes|configs|secrets)\.|^the variable )[\w-]+/;

/** The flags that all `nestor compose` commands have. */
export interface ComposeOptions {
  readonly file?: readonly string[];
  readonly projectName?: string;
  readonly projectDirectory?: string;
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  readonly namespace?: string;
}

export interface ClusterOptions extends ComposeOptions {
  readonly dataDir: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

export function projectOptionsOf(options: ComposeOptions, warn: Warn = warningPrinter()): ProjectOptions {
  const { file: files, projectName, projectDirectory, envFile: envFiles, profile: profiles } = options;
  return { cwd: process.cwd(), env: process.env, files, projectName, projectDirectory, envFiles, profiles, warn };
}

export function namespaceOf(project: string, { namespace }: ComposeOptions): string {
  return namespace ?? objectName(project);
}

/** Prints each warning once. Warnings of one synchronous step that differ only in their service or variable share a line. */
export function warningPrinter(): Warn {
  const seen = new Set<string>();
  const groups = new Map<string, { position?: Position; message: string; subject: string }[]>();
  const flush = (): void => {
    for (const [first, ...others] of groups.values()) {
      const also = others.length === 0 ? '' : ` (also: ${others.map(({ subject }) => subject).join(', ')})`;
      console.error(`Warning: ${located(first?.position, `${first?.message}${also}`)}`);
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

/** Runs `work`, and turns a mistake in the project into a message with file and line. */
export async function withProjectErrors<T>(work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw asUserError(error);
  }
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
