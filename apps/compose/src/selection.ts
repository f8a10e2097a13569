// Which project a command means: the one of its files, or a copy of it.
import { objectName, type ProjectOptions, type Note } from '#compose';
import {
  type CopyRecord,
  describeNewCopy,
  findCopy,
  findOriginal,
  namespaceOfCopy,
  ProjectObjects,
} from '#compose/engine';
import { systemClock, UserError } from '#machinery';
import { findLocalCluster, withCluster } from './cluster';
import { type ClusterOptions, projectOptionsOf } from './options';

export interface Selection {
  readonly source: ProjectOptions;
  readonly copy?: CopyRecord;
  /** The namespace of the original, for `--no-copy` in the directory of a copy. */
  readonly namespace?: string;
}

interface Purpose {
  /** Whether the command starts services, and so may create the copy. */
  readonly starts?: boolean;
  /** Whether a copy without a record is an error. `down` accepts one, so that it can be repeated. */
  readonly mustExist?: boolean;
  readonly note?: Note;
}

export async function selectProject(
  options: ClusterOptions,
  { starts, mustExist, note }: Purpose = {},
): Promise<Selection> {
  const source = projectOptionsOf(options, note);
  const host = (await findLocalCluster(options))?.copies;
  const { copy: name, namespace } = options;
  if (name && host === undefined)
    throw new UserError(
      "--copy works only on a cluster of nestor up on this machine. On servers, a copy would take the original's domains and pause its database; " +
        'deploy with another --project-name instead, or restore a backup with nestor server backup restore --as',
    );
  const records = (await host?.readRecords()) ?? [];
  const known = findCopy(records, source, options);
  if (known !== undefined) return { source: { ...source, copy: known }, copy: known };
  // A start with --no-copy gives the directory back to the project that its files name.
  if (!name) return (starts ? undefined : findOriginal(records, source, options)) ?? { source };
  if (mustExist === true) throw new UserError(`this project has no copy ${name}; nestor compose ls lists the copies`);
  const flags = { copy: name, namespace };
  const copy = starts
    ? await withCluster(options, ({ client }) =>
        describeNewCopy(source, flags, (...place) => new ProjectObjects(client, systemClock, ...place)),
      )
    : await describeNewCopy(source, flags);
  return { source: { ...source, copy }, copy };
}

export function selectNamespace(project: string, selection: Selection, { namespace }: ClusterOptions): string {
  if (selection.copy !== undefined) return namespaceOfCopy(selection.copy);
  return namespace ?? selection.namespace ?? objectName(project);
}
