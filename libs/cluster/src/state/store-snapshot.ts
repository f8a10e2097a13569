import { createHash } from 'node:crypto';
import { UserError } from '#machinery';
import { commandFor } from '../data-directory/cluster-names';
import { ask, requestSnapshot } from '../data-directory/control-socket';
import { dataDirectory } from '../data-directory/data-directory';
import { checkNotStopped } from '../data-directory/stop-outcome';

const DIGEST_BYTES = 32;

/** Reads from the process of `nestor up`, which has the store of a cluster without members. */
export async function snapshotOfCluster(dataDir: string): Promise<AsyncIterable<Uint8Array>> {
  const directory = dataDirectory(dataDir);
  const { root, socket } = directory;
  const report = await ask(socket, 'report');
  if (report === undefined) {
    await checkNotStopped(directory);
    throw new UserError(
      `no cluster is running on ${root}: start it with ${commandFor(directory, 'up --detach')}, or name store members with --endpoints`,
    );
  }
  if (report.phase !== 'ready')
    throw new UserError(`the cluster on ${root} is ${report.phase}; try again when it is ready`);
  return requestSnapshot(socket);
}

/** Passes the chunks of a store's snapshot on. @throws UserError after the last one if the checksum does not match */
export async function* verifiedSnapshot(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  // The last 32 bytes are the digest of all bytes before them, so hold them back from the hash.
  let end = Buffer.alloc(0);
  for await (const chunk of chunks) {
    yield chunk;
    const rest = Buffer.concat([end, chunk]);
    const content = Math.max(0, rest.length - DIGEST_BYTES);
    hash.update(rest.subarray(0, content));
    end = rest.subarray(content);
  }
  if (!hash.digest().equals(end))
    throw new UserError('the snapshot is incomplete or corrupt: its SHA-256 checksum does not match');
}
