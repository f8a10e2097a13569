import {
  type DataDirectory,
  findMembers,
  hasStoreMembers,
  lockDirectory,
  operateEach,
  snapshotOfCluster,
  stateInStoreMembers,
  type StoreAddress,
  toUserError,
  verifiedSnapshot,
} from '#cluster';
import { systemClock, UserError } from '#machinery';
import { openStore } from '#store';

/** Resolves with the bytes of a snapshot of the store, which has every write that was acknowledged before the call. */
type ReadStore = () => Promise<Buffer[]>;

/** Gives `work` access to the store of a cluster. If that is stopped, this locks its directory and opens the store meanwhile. */
export async function withStoreReader(
  directory: DataDirectory,
  note: (message: string) => void,
  work: (read: ReadStore, isStopped: boolean) => Promise<void>,
): Promise<void> {
  const hasMembers = await hasStoreMembers(directory);
  const lock = await lockDirectory(directory);
  let opened: { close(): Promise<void> } | undefined;
  try {
    if (hasMembers) {
      if (lock !== undefined) {
        const state = await stateInStoreMembers(directory, { environment: {}, say: note });
        opened = await state.openStore({ clock: systemClock });
      }
      await work(
        async () => readFromMembers((await findMembers({ dataDir: directory.root })) ?? { endpoints: [] }),
        lock !== undefined,
      );
    } else if (lock === undefined) {
      await work(async () => collect(await snapshotOfCluster(directory.root)), false);
    } else {
      const store = await openStore({ directory: directory.store, clock: systemClock });
      opened = store;
      await work(async () => {
        const download = await store.administration.snapshot();
        return collect(download.chunks).finally(() => download.close());
      }, true);
    }
  } catch (error) {
    throw toUserError(error);
  } finally {
    await opened?.close();
    await lock?.release();
  }
}

/** Reads from the member with the highest revision, since followers lag behind. */
export function readFromMembers(members: StoreAddress): Promise<Buffer[]> {
  return operateEach(members, async (operators) => {
    const results = await Promise.allSettled(
      operators.map(async (operator) => ({ operator, ...(await operator.status()) })),
    );
    const up = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    const [newest] = up.sort((a, b) => b.revision - a.revision);
    if (newest === undefined || up.length <= operators.length / 2)
      throw new UserError(`only ${up.length} of ${operators.length} store members respond; see nestor store status`);
    return collect(newest.operator.snapshot());
  });
}

async function collect(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Buffer[]> {
  const collected: Buffer[] = [];
  for await (const chunk of verifiedSnapshot(chunks)) collected.push(Buffer.from(chunk));
  return collected;
}
