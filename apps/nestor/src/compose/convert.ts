// The commands that only read the files: `convert` and `config`.
import { writeFile } from 'node:fs/promises';
import {
  convertProject,
  exportProject,
  findUnreadableFiles,
  formatManifests,
  imageOf,
  loadProject,
  manifestsOf,
  type Project,
} from '#compose';
import { errorMessage, UserError } from '#machinery';
import { formatYaml } from '#yaml-printer';
import { type ComposeOptions, namespaceOf, projectOptionsOf, notePrinter, withProjectErrors } from '../../../compose';

interface ConvertOptions extends ComposeOptions {
  readonly output?: string;
  readonly format: 'yaml' | 'json';
}

/** Prints the manifests of a project. Needs no cluster. */
export async function convert(named: readonly string[], options: ConvertOptions): Promise<void> {
  const note = notePrinter();
  const manifests = await withProjectErrors(() => {
    const project = loadProject(projectOptionsOf(options, note), named, { findMissing: findUnreadableFiles });
    if (project.selected.length === 0) note(undefined, 'all services have profiles; select one with --profile');
    const target = { namespace: namespaceOf(project.name, options), isManaged: false };
    return manifestsOf(convertProject({ project, target, note }));
  });
  const list = { apiVersion: 'v1', kind: 'List', items: manifests };
  const text = options.format === 'json' ? `${JSON.stringify(list, undefined, 2)}\n` : formatManifests(manifests);
  await printOrSave(text, options.output);
}

const listings = {
  services: ({ selected }: Project) => selected,
  volumes: (project: Project) => Object.keys(exportProject(project)['volumes'] ?? {}),
  networks: (project: Project) => Object.keys(exportProject(project)['networks'] ?? {}),
  profiles: ({ services }: Project) =>
    [...new Set(Object.values(services).flatMap(({ profiles = [] }) => profiles))].sort(),
  images: (project: Project) =>
    project.selected.map((name) => imageOf({ project, name, service: project.services[name] ?? {} })),
};
type Listing = keyof typeof listings;

export async function config(
  named: readonly string[],
  options: ConvertOptions & Partial<Record<Listing | 'quiet', boolean>>,
): Promise<void> {
  const listing = (Object.keys(listings) as Listing[]).find((flag) => options[flag]);
  const source = projectOptionsOf(options);
  const project = await withProjectErrors(() => loadProject(source, named, { readsEnvFiles: listing === undefined }));
  if (options.quiet === true) return;
  if (listing !== undefined) return listings[listing](project).forEach((line) => console.log(line));
  const file = exportProject(project);
  await printOrSave(
    options.format === 'json' ? `${JSON.stringify(file, undefined, 2)}\n` : formatYaml(file),
    options.output,
  );
}

/** The text may have secrets, so a new file is private. */
async function printOrSave(text: string, file?: string): Promise<void> {
  // Not through the console, which would escape the marks for the direction of text, and so change values.
  if (file === undefined) return void process.stdout.write(text);
  await writeFile(file, text, { mode: 0o600 }).catch((error: unknown) => {
    throw new UserError(`cannot write the output: ${errorMessage(error)}`);
  });
}
