import { writeFile } from 'node:fs/promises';
import { convertProject, findUnreadableFiles, formatManifests, loadProject, manifestsOf } from '#compose';
import { errorMessage, UserError } from '#machinery';
import { type ComposeOptions, namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';

export interface ConvertOptions extends ComposeOptions {
  readonly output?: string;
  readonly format: 'yaml' | 'json';
}

/** Prints the manifests of a project. Needs no cluster. */
export async function convert(named: readonly string[], options: ConvertOptions): Promise<void> {
  const warn = warningPrinter();
  const manifests = await withProjectErrors(() => {
    const project = loadProject(projectOptionsOf(options, warn), named, { findMissing: findUnreadableFiles });
    if (project.selected.length === 0) warn(undefined, 'all services have profiles; select one with --profile');
    const target = { namespace: namespaceOf(project.name, options), isManaged: false };
    return manifestsOf(convertProject({ project, target, warn }));
  });
  const list = { apiVersion: 'v1', kind: 'List', items: manifests };
  const text = options.format === 'json' ? `${JSON.stringify(list, undefined, 2)}\n` : formatManifests(manifests);
  await printOrSave(text, options.output);
}

/** The text may have secrets, so a new file is private. */
export async function printOrSave(text: string, file?: string): Promise<void> {
  // Unlike a write to the stream, this ignores a reader that has gone.
  if (file === undefined) return console.log(text.slice(0, -1));
  await writeFile(file, text, { mode: 0o600 }).catch((error: unknown) => {
    throw new UserError(`cannot write the output: ${errorMessage(error)}`);
  });
}
