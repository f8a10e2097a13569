import { asUserError, groupNotes, objectName, type ProjectOptions, type Note } from '#compose';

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
  /** False with `--no-copy`. */
  readonly copy?: string | false;
}

export function projectOptionsOf(options: ComposeOptions, note: Note = notePrinter()): ProjectOptions {
  const { file: files, projectName, projectDirectory, envFile: envFiles, profile: profiles } = options;
  return { cwd: process.cwd(), env: process.env, files, projectName, projectDirectory, envFiles, profiles, note };
}

export function namespaceOf(project: string, { namespace }: ComposeOptions): string {
  return namespace ?? objectName(project);
}

export function notePrinter(): Note {
  return groupNotes((line) => console.error(line));
}

/** Runs `work`, and turns a mistake in the project into a message with file and line. */
export async function withProjectErrors<T>(work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw asUserError(error);
  }
}
