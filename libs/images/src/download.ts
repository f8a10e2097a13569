import { type Hash } from 'node:crypto';
import fs from 'node:fs/promises';
import { type BlobStore } from './content/blob-store';
import { hashFor } from './content/digest';
import { guardFreeSpace, NoSpaceError } from './content/free-space';
import { readBlob } from './layers/decompress';
import { type Descriptor } from './registry/manifest';
import { type BlobStream, type RegistryClient, type Source } from './registry/registry-client';
import { ContentError, RegistryError } from './registry/registry-error';
import { messageOf } from './registry/registry-http';
import { withRetries } from './registry/retry';

/**
 * Downloads a blob into the store, and checks its size and digest. Resolves with its path. Resumes the partial download of an
 * earlier attempt, even of another process. After a network error the partial download is kept; if the content is wrong or does
 * not fit, it is removed.
 */
export async function download(
  client: RegistryClient,
  blobs: BlobStore,
  source: Source,
  { digest, size }: Descriptor,
  signal: AbortSignal,
  progress: (bytes: number) => void,
): Promise<string> {
  const partial = await blobs.claimPartial(digest);
  const file = await fs.open(partial, 'a+', 0o600);
  let isUseless = false;
  try {
    const state = { ...(await resume(partial, file, digest, size)), checkSpace: guardFreeSpace(partial) };
    const startedAt = state.length;
    let reached = state.length;
    const hasProgressed = (): boolean => {
      const before = reached;
      reached = state.length;
      return reached > before;
    };
    await withRetries(
      client.retries(signal),
      () => fetchRest(client, source, digest, size, file, state, signal, progress),
      hasProgressed,
    );
    const found = `${digest.slice(0, digest.indexOf(':'))}:${state.hash.digest('hex')}`;
    if (state.length !== size || found !== digest) {
      isUseless = true;
      const origin = startedAt > 0 ? ', some of it from an earlier attempt' : '';
      throw new ContentError(`unexpected commit digest ${found}, expected ${digest}${origin}: failed precondition`);
    }
    await file.datasync();
    await blobs.adopt(partial, digest);
    return blobs.path(digest);
  } catch (error) {
    isUseless ||= error instanceof ContentError || error instanceof NoSpaceError;
    throw error;
  } finally {
    await file.close();
    if (isUseless) await fs.rm(partial, { force: true });
    else await blobs.releasePartial(partial, digest);
  }
}

interface State {
  length: number;
  hash: Hash;
  readonly checkSpace: (bytes: number) => Promise<void>;
}

async function resume(partial: string, file: fs.FileHandle, digest: string, size: number) {
  const { size: length } = await file.stat();
  if (length > size) {
    await file.truncate(0);
    return { length: 0, hash: hashFor(digest) };
  }
  const hash = hashFor(digest);
  if (length > 0) for await (const chunk of readBlob(partial)) hash.update(chunk);
  return { length, hash };
}

async function fetchRest(
  client: RegistryClient,
  source: Source,
  digest: string,
  size: number,
  file: fs.FileHandle,
  state: State,
  signal: AbortSignal,
  progress: (bytes: number) => void,
): Promise<void> {
  if (state.length === size) return;
  const { offset, body } = await open(client, source, digest, state, signal);
  if (offset !== state.length) await restart(file, state, digest);
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      if (state.length + chunk.length > size)
        throw new ContentError(`the blob ${digest} is larger than the ${size} bytes it should have`);
      await state.checkSpace(chunk.length);
      await file.appendFile(chunk);
      state.hash.update(chunk);
      state.length += chunk.length;
      progress(state.length);
    }
  } catch (error) {
    signal.throwIfAborted();
    const isLocal = error instanceof ContentError || (error as NodeJS.ErrnoException).syscall === 'write';
    throw isLocal || error instanceof NoSpaceError
      ? error
      : new RegistryError(`failed to read the blob ${digest}: ${messageOf(error)}`);
  }
  if (state.length < size) throw new RegistryError(`the blob ${digest} ended after ${state.length} of ${size} bytes`);
}

/** Requests the rest of a blob, or all of it if the registry rejects the range. */
async function open(
  client: RegistryClient,
  source: Source,
  digest: string,
  state: State,
  signal: AbortSignal,
): Promise<BlobStream> {
  try {
    return await client.blob(source, digest, state.length, signal);
  } catch (error) {
    if (!(error instanceof RegistryError) || error.status !== 416) throw error;
    return client.blob(source, digest, 0, signal);
  }
}

async function restart(file: fs.FileHandle, state: State, digest: string): Promise<void> {
  await file.truncate(0);
  state.length = 0;
  state.hash = hashFor(digest);
}
