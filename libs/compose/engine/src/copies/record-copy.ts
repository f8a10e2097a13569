// Keeps the record of a copy up to date, before a command builds or starts anything for it.
import { existsSync } from 'node:fs';
import { resources } from '#api';
import { ComposeError, imageOf, positionOf, type Project, type ProjectOptions } from '#compose';
import { ignoring, UserError } from '#machinery';
import { type CopyHost, type CopyRecord, isSameCopy, namespaceOfCopy } from '../state/copy-host';
import { type Session } from '../state/session';
import { identifyDirectory } from '../state/working-directory';
import { belongsTo, type CopyFlags, findDirectory, listOwningCopies } from './select-copy';
import { locateInWorktree } from '../state/worktrees';

type Records = Pick<CopyHost, 'readRecords' | 'updateRecords'>;

/**
 * Records the copy with its images. A copy whose directory is gone moves to this one.
 * @throws UserError if it belongs to another directory, whose services or images this command would replace
 */
export async function recordCopy(
  host: Records,
  copy: CopyRecord,
  project: Project,
  source: ProjectOptions,
): Promise<void> {
  const onHostNetwork = project.selected.find((name) => project.services[name]?.network_mode === 'host');
  if (onHostNetwork !== undefined)
    throw new ComposeError(
      positionOf(project.services[onHostNetwork], 'network_mode'),
      `services.${onHostNetwork}.network_mode: on the host's network, a copy would use the ports of the original; publish ports instead`,
    );
  const directory = findDirectory({ ...source, note: () => undefined }) ?? project.directory;
  const built = Object.entries(project.services).flatMap(([name, service]) =>
    service.build ? [imageOf({ project, name, service }), ...(service.build.tags ?? [])] : [],
  );
  const update = (records: readonly CopyRecord[]): readonly CopyRecord[] => {
    const known = records.find((one) => isSameCopy(one, copy)) ?? copy;
    checkCopyIsFree(known, directory);
    const isPresent = existsSync(known.directory);
    const place = isPresent ? known : { ...copy, directory, worktree: locateInWorktree(directory) };
    const directoryId = identifyDirectory(place.directory).id;
    const next = { ...place, ...(directoryId && { directoryId }), images: [...new Set([...known.images, ...built])] };
    return known === copy ? [...records, next] : records.map((one) => (one === known ? next : one));
  };
  // Also if `update` changes nothing, because the host may have followed the directory to a place that is not on disk yet.
  await host.updateRecords(update);
}

/** @throws UserError if the copy belongs to another directory that still exists. No flag accepts that */
export function checkCopyIsFree(copy: CopyRecord, directory: string): void {
  if (existsSync(copy.directory) && !belongsTo(copy, directory))
    throw new UserError(
      `the copy ${copy.name} of ${copy.project} belongs to ${copy.directory}; run the command there, or choose another name`,
    );
}

/**
 * For `--no-copy`: gives the directory back to the original.
 * @throws UserError while a copy that owns it exists, because both would mount the same files
 */
export async function releaseDirectory(host: Records, { source, objects }: Session, flags: CopyFlags): Promise<void> {
  const copies = listOwningCopies(await host.readRecords(), source, flags);
  for (const copy of copies) {
    const key = { namespace: '', name: namespaceOfCopy(copy) };
    const namespace = await ignoring(objects.client.get(resources.namespaces, key), 'NotFound');
    if (namespace !== undefined && namespace.metadata?.deletionTimestamp === undefined)
      throw new UserError(
        `this directory belongs to the copy ${copy.name}; start the original from another directory, or first delete the copy with "down --volumes --copy ${copy.name}"`,
      );
  }
  if (copies.length > 0)
    await host.updateRecords((records) => records.filter((one) => !copies.some((copy) => isSameCopy(one, copy))));
}
