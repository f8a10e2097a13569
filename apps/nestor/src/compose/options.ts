import { relative } from 'node:path';
import { ComposeError, objectName, type Position, type ProjectOptions, type Warn } from '#compose';
import { terminalText, UserError } from '#terminal';

/** The flags that all `nestor compose` commands have. */
export interface ComposeOptions {
  readonly file?: readonly string[];
  readonly projectName?: string;
  readonly projectDirectory?: string;
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  readonly namespace?: string;
}

export function projectOptionsOf(options: ComposeOptions, warn: Warn): ProjectOptions {
  const { file: files, projectName, projectDirectory, envFile: envFiles, profile: profiles } = options;
  return { cwd: process.cwd(), env: process.env, files, projectName, projectDirectory, envFiles, profiles, warn };
}

export function namespaceOf(project: string, { namespace }: ComposeOptions): string {
  return namespace ?? objectName(project);
}

/** Prints each warning once. */
export function warningPrinter(): Warn {
  const printed = new Set<string>();
  return (position, message) => {
    const line = `Warning: ${located(position, message)}`;
    if (!printed.has(line)) console.error(line);
    printed.add(line);
  };
}

/** Runs `work`, and turns a mistake in the project into a message with file and line. */
export async function withProjectErrors<T>(work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof ComposeError ? new UserError(located(error.position, error.message)) : error;
  }
}

function located(position: Position | undefined, message: string): string {
  if (position === undefined) return terminalText(message);
  const file = relative(process.cwd(), position.file);
  return terminalText(`${file.startsWith('..') ? position.file : file}:${position.line}: ${message}`);
}
