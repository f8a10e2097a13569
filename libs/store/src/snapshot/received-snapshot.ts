import path from 'node:path';
import { errorMessage } from '#machinery';
import { storeErrors } from '../errors';
import { type FileSystem, isNoSpace } from '../files';
import { checkIdentity, type Identity } from '../file-header';
import { type Membership } from '../membership/membership';
import { checkSnapshot } from './load-snapshot';
import { snapshotName } from './snapshot-file';

const SUFFIX = '.received';

/**
 * Name of a snapshot received from another member. It is durable, but becomes part of this member's state only when the
 * log has its mark.
 */
export function receivedName(index: number): string {
  return snapshotName(index).replace(/\.snap$/, SUFFIX);
}

/** Index of a received snapshot; undefined for other file names. */
export function receivedIndex(name: string): number | undefined {
  return name.endsWith(SUFFIX) ? parseInt(name, 16) : undefined;
}

/** A received snapshot that is durable and was verified. */
export interface ReceivedSnapshot {
  readonly index: number;
  readonly term: number;
  readonly bytes: number;
  readonly membership: Membership;
}

/**
 * Stores a snapshot sent by another member durably, and verifies it. Memory has room for one state only, so the
 * snapshot's keys are loaded later, after the current keyspace has been released.
 *
 * @throws StoreError `corrupt` if the snapshot is damaged or belongs to another member; `no-space`; `closed` if the
 * disk fails and can no longer be trusted. Errors of `body` are passed on.
 */
export async function receiveSnapshot(
  files: FileSystem,
  directory: string,
  identity: Identity,
  index: number,
  body: AsyncIterable<Buffer>,
): Promise<ReceivedSnapshot> {
  const name = path.join(directory, receivedName(index));
  const unfinished = `${name}.tmp`;
  const file = await onDisk(files.open(unfinished, 'create'), directory);
  try {
    let position = 0;
    for await (const chunk of body) {
      await onDisk(file.write(chunk, position), directory);
      position += chunk.length;
    }
    await onDisk(file.datasync(), directory);
    await file.close();
    const { machine, identity: actual, bytes } = await checkSnapshot(files, unfinished);
    checkIdentity(unfinished, identity, actual);
    if (machine.appliedIndex !== index)
      throw storeErrors.corrupt(unfinished, 32, `it is not a snapshot of entry ${index}`);
    await onDisk(files.rename(unfinished, name), directory);
    await onDisk(files.syncDirectory(directory), directory);
    return { index, term: machine.appliedTerm, bytes, membership: machine.membership };
  } catch (error) {
    await file.close().catch(() => undefined);
    await files.remove(unfinished).catch(() => undefined);
    throw error;
  }
}

function onDisk<T>(work: Promise<T>, directory: string): Promise<T> {
  return work.catch((error: unknown) => {
    const reason = `cannot store a snapshot in ${directory}: ${errorMessage(error)}`;
    throw isNoSpace(error) ? storeErrors.noSpace(reason) : storeErrors.failed(reason);
  });
}

/**
 * Called when the log has the snapshot's mark, which makes it part of this member's state. @returns the final file name
 */
export async function adoptSnapshot(files: FileSystem, directory: string, index: number): Promise<string> {
  const name = path.join(directory, snapshotName(index));
  await files.rename(path.join(directory, receivedName(index)), name);
  await files.syncDirectory(directory);
  return name;
}

/** Removes a received snapshot that will not be installed. */
export function discardSnapshot(files: FileSystem, directory: string, index: number): Promise<void> {
  return files.remove(path.join(directory, receivedName(index)));
}
