import path from 'node:path';
import { errorMessage } from '#machinery';
import { type Logger } from '#telemetry';
import { storeErrors } from '../errors';
import { type FileSystem } from '../files';
import { checkIdentity, type Identity } from '../file-header';
import { loadSnapshot } from '../snapshot/load-snapshot';
import { adoptSnapshot, discardSnapshot, receivedIndex } from '../snapshot/received-snapshot';
import { listSnapshots } from '../snapshot/snapshot-file';
import { StateMachine } from '../state-machine';
import { lastMark, readLog, type RecoveredLog, recoverLog } from '../wal/recover';
import { applyEntry } from './apply-entry';
import { LogWindow } from './log-window';
import { DEFAULT_CATCH_UP_BYTES } from './replicator-options';

export interface Directories {
  readonly wal: string;
  readonly snapshot: string;
}

export interface RecoveredMember {
  /** The state up to the last entry known to be committed. */
  readonly machine: StateMachine;
  readonly recovered: RecoveredLog;
  /** The end of the log: entries applied last, and entries not known to be committed. */
  readonly window: LogWindow;
  /** Absent: the directory is new. */
  readonly identity: Identity | undefined;
  readonly logBytes: number;
  readonly snapshotBytes: number;
}

/** @throws StoreError `corrupt` with file and offset */
export async function recoverMember(
  files: FileSystem,
  directories: Directories,
  logger: Logger | undefined,
  catchUpBytes = DEFAULT_CATCH_UP_BYTES,
): Promise<RecoveredMember> {
  await resolveReceivedSnapshots(files, directories, logger);
  return readMember(files, directories, catchUpBytes);
}

/** As `recoverMember`, without changing a file. */
export async function readMember(
  files: FileSystem,
  directories: Directories,
  catchUpBytes: number,
): Promise<RecoveredMember> {
  // Read all files before creating versions: allocating buffers outside of the heap triggers garbage collections, each
  // of which would visit every version.
  const log = await readLog(files, directories.wal);
  let newest = (await listSnapshots(files, directories.snapshot)).at(-1);
  for (const name of await files.list(directories.snapshot)) {
    // A received snapshot counts as soon as the log has its mark, also before it is renamed.
    const index = receivedIndex(name) ?? 0;
    if (index > (newest?.index ?? 0) && lastMark(log) >= index)
      newest = { index, file: path.join(directories.snapshot, name) };
  }
  const loaded = newest === undefined ? undefined : await loadSnapshot(files, newest.file);
  const machine = loaded?.machine ?? new StateMachine();
  const window = new LogWindow(
    { index: machine.appliedIndex, term: machine.appliedTerm },
    () => machine.membership.confState,
    () => ({ index: machine.appliedIndex, term: machine.appliedTerm, confState: machine.membership.confState }),
  );
  let logBytes = 0;
  machine.keyspace.beginReplay();
  const recovered = recoverLog(log, machine.appliedIndex, (entry, { file, offset }) => {
    logBytes += entry.data.length;
    try {
      applyEntry(machine, entry);
    } catch (error) {
      throw storeErrors.corrupt(file, offset, `entry ${entry.index} cannot be applied: ${errorMessage(error)}`);
    }
    window.append([entry]);
    // A single-member store has no followers to catch up.
    window.trim(entry.index, machine.membership.members.size > 1 ? catchUpBytes : 0);
  });
  machine.keyspace.endReplay();
  const { mark, identity, hardState, tail } = recovered;
  if (mark !== undefined && mark.index > (newest?.index ?? 0)) {
    throw storeErrors.corrupt(directories.snapshot, 0, `the snapshot of entry ${mark.index} is missing`);
  }
  if (newest !== undefined && loaded !== undefined && identity !== undefined) {
    checkIdentity(newest.file, identity, loaded.identity);
  }
  window.append(tail);
  window.setHardState({ ...hardState, commit: Math.max(hardState.commit, machine.appliedIndex) });
  return { machine, recovered, window, identity, logBytes, snapshotBytes: loaded?.bytes ?? 0 };
}

/**
 * Adopts a received snapshot if the log has its mark, which means that the process stopped before it could rename the
 * file. Removes any other.
 */
async function resolveReceivedSnapshots(files: FileSystem, directories: Directories, logger?: Logger): Promise<void> {
  for (const name of await files.list(directories.snapshot)) {
    // Left over from a snapshot that was being written or received.
    if (name.endsWith('.tmp')) await files.remove(path.join(directories.snapshot, name));
    const index = receivedIndex(name);
    if (index === undefined) continue;
    const isMarked = lastMark(await readLog(files, directories.wal)) >= index;
    logger?.info({ index, isMarked }, 'found a received snapshot that was not installed');
    if (isMarked) await adoptSnapshot(files, directories.snapshot, index);
    else await discardSnapshot(files, directories.snapshot, index);
  }
}
