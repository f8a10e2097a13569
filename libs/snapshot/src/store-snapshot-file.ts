import { type Stats, statSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  findMembers,
  operate,
  snapshotOfCluster,
  type StoreConnectionOptions,
  toUserError,
  verifiedSnapshot,
} from '#cluster';
import { UserError } from '#machinery';
import { type Plan, type PlanDialog, type PlanFlags, runPlan } from '#plans';
import { draftFile, removeAbandonedDrafts } from './snapshot-files';

/**
 * Downloads a snapshot of the store. The file appears only complete and verified.
 * @returns its size in bytes, or undefined after a dry run
 */
export function saveStoreSnapshot(
  dialog: PlanDialog,
  file: string,
  options: StoreConnectionOptions & PlanFlags,
): Promise<number | undefined> {
  return runPlan(dialog, options, {
    collect: async () => findExisting(file),
    plan: (existing): Plan => ({
      kind: 'save-store-snapshot',
      lines: [`Saves a snapshot of the store as ${file}.`],
      ...(existing && {
        deletes: [{ what: `the present content of ${file}, once the snapshot is complete` }],
        reliesOn: existing.mtimeMs,
        question: 'Replace the file?',
      }),
    }),
    apply: () => saveFromStore(file, options),
    isQuiet: true,
  });
}

/** @throws UserError if no file can be written there */
function findExisting(file: string): Stats | undefined {
  if (!statSync(dirname(file), { throwIfNoEntry: false })?.isDirectory())
    throw new UserError(`the directory ${dirname(file)} does not exist`);
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing?.isDirectory() || file.endsWith('/')) throw new UserError(`${file} is a directory; name a file in it`);
  return existing;
}

async function saveFromStore(file: string, options: StoreConnectionOptions): Promise<number> {
  const members = await findMembers(options);
  return members === undefined
    ? save(await snapshotOfCluster(options.dataDir), file)
    : operate(members, (operator) => save(operator.snapshot(), file));
}

async function save(chunks: AsyncIterable<Uint8Array>, file: string): Promise<number> {
  const unfinished = draftFile(file);
  try {
    await removeAbandonedDrafts(dirname(file));
    const size = await download(chunks, unfinished);
    await rename(unfinished, file);
    return size;
  } catch (error) {
    await rm(unfinished, { force: true });
    throw toUserError(error);
  }
}

async function download(chunks: AsyncIterable<Uint8Array>, file: string): Promise<number> {
  const target = await open(file, 'w', 0o600);
  try {
    let size = 0;
    for await (const chunk of verifiedSnapshot(chunks)) {
      await target.writeFile(chunk);
      size += chunk.length;
    }
    await target.sync();
    return size;
  } finally {
    await target.close();
  }
}
