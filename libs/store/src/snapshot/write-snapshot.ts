import path from 'node:path';
import { ByteWriter } from '../byte-writer';
import { type FileSystem, type StoreFile } from '../files';
import { type Identity } from '../file-header';
import { snapshotName } from './snapshot-file';
import { type CapturedState, snapshotSections } from './snapshot-sections';

/**
 * Sections written in one step, 2 ms together. Writing them one by one would take too many turns of a busy event loop.
 */
const STEP_SECTIONS = 4;

export interface WriteSnapshotOptions {
  /** Checked between steps. A cancelled snapshot leaves no file behind. */
  readonly isCancelled?: () => boolean;
  /** Move the values in memory into the snapshot's buffers, which frees their previous memory. */
  readonly repacksValues?: boolean;
}

/**
 * Writes a snapshot to a temporary file and renames it once it is durable, so that a file with the final name is always
 * complete. Other work runs between steps.
 *
 * @returns the size in bytes; undefined if cancelled
 */
export async function writeSnapshot(
  files: FileSystem,
  directory: string,
  identity: Identity,
  captured: CapturedState,
  { isCancelled = () => false, repacksValues = false }: WriteSnapshotOptions = {},
): Promise<number | undefined> {
  const name = path.join(directory, snapshotName(captured.index));
  const unfinished = `${name}.tmp`;
  const file = await files.open(unfinished, 'create');
  let bytes: number | undefined;
  try {
    bytes = await writeSections(file, snapshotSections(identity, captured, repacksValues), isCancelled);
    if (bytes !== undefined) await file.datasync();
  } catch (error) {
    await file.close();
    await files.remove(unfinished);
    throw error;
  }
  await file.close();
  if (bytes === undefined) await files.remove(unfinished);
  else {
    await files.rename(unfinished, name);
    await files.syncDirectory(directory);
  }
  return bytes;
}

async function writeSections(
  file: StoreFile,
  sections: Iterable<Buffer>,
  isCancelled: () => boolean,
): Promise<number | undefined> {
  let position = 0;
  for (const step of inSteps(sections)) {
    if (isCancelled()) return undefined;
    await file.write(step, position);
    position += step.length;
  }
  return position;
}

/**
 * Concatenates snapshot sections in a reused buffer, because allocating one for each chunk triggers full garbage collections. Each
 * result is overwritten by the next one.
 */
function* inSteps(sections: Iterable<Buffer>): Generator<Buffer> {
  const step = new ByteWriter(Infinity);
  let count = 0;
  for (const section of sections) {
    step.raw(section);
    if (++count % STEP_SECTIONS !== 0) continue;
    yield step.view();
    step.reset();
  }
  if (step.length > 0) yield step.view();
}
