import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import { ApiError, type Clock, delay, errorMessage } from '#machinery';
import { type ArchivedImage, archivedImages, configOf } from '../../src/archive/image-archive';
import { Spool, store } from '../../src/archive/spool';
import { digestOf } from '../../src/content/digest';
import { parseConfig } from '../../src/image-config';
import { counted, decompress, readBlob } from '../../src/layers/decompress';
import { diffIdOf } from '../../src/layers/unpack';
import { defaultLimits } from '../../src/options';
import { type Platform } from '../../src/registry/platform';
import { ContentError } from '../../src/registry/registry-error';
import { readTar } from '../../src/tar/tar-reader';
import { type UploadsClient } from './uploads-client';

export interface SendOptions {
  /** Called for each attempt, since credentials expire. */
  readonly connect: () => Promise<UploadsClient>;
  /** Selects among the images of an index, and becomes the platform of a root file system. */
  readonly platform: Platform;
  /** An empty directory, which the caller removes. */
  readonly scratch: string;
  readonly clock: Clock;
  readonly onProgress: (sentBytes: number) => void;
  readonly warn: (message: string) => void;
}

export interface SentImage {
  readonly id: string;
  readonly names: readonly string[];
  readonly layers: number;
  readonly sentLayers: number;
  readonly sentBytes: number;
}

/** Together, long enough for another server to take over the cluster's address. */
const RETRY_MS = [1_000, 2_000, 4_000, 8_000, 15_000];
/**
 * In each round the client asks to commit the image, and sends the blobs that the server lacks. An upload needs three rounds: one
 * sends the configuration, one the layers, and the last stores the names. More follow if a server is lost with its blobs.
 */
const MAX_ROUNDS = 12;

/** Uploads the images in a `docker save` archive or OCI image layout. `names` replace the names in the archive. */
export async function* sendArchive(
  archive: Readable,
  names: readonly string[] | undefined,
  options: SendOptions,
): AsyncGenerator<SentImage> {
  const spool = await Spool.read(archive, join(options.scratch, 'archive'), defaultLimits, () => undefined);
  const images = (await archivedImages(spool, options.platform)).map((image) => ({
    ...image,
    tags: names ?? image.tags,
  }));
  if (images.length === 0) throw new ContentError('the archive has no image');
  if (images.some(({ tags }) => tags.length === 0))
    throw new ContentError(
      'an image in the archive has no name, so no pod could use it; save it by its name instead of its ID',
    );
  for (const image of images) yield await sendImage(image, options);
}

/** Uploads an image whose only layer is this archive. */
export async function sendRootFilesystem(archive: Readable, name: string, options: SendOptions): Promise<SentImage> {
  const layer = await store(join(options.scratch, 'layer'), archive);
  // Otherwise only the nodes would notice that it is no archive, after it has replaced a working image.
  for await (const _ of readTar(decompress(readBlob(layer.path))));
  const diffId = await diffIdOf(layer.path, defaultLimits);
  // The fixed time gives the same archive the same image ID.
  const { body } = configOf(diffId, options.platform, {}, new Date(0).toISOString());
  return sendImage({ tags: [name], config: body, layers: [layer] }, options);
}

async function sendImage({ tags: names, config, layers }: ArchivedImage, options: SendOptions): Promise<SentImage> {
  const [id, { diffIds }] = [digestOf(config), parseConfig(config)];
  if (diffIds.length !== layers.length) throw new ContentError('mismatched image rootfs and manifest layers');
  const sentLayers = new Set<string>();
  let sentBytes = 0;
  const send = (client: UploadsClient, digest: string): Promise<void> => {
    const layer = layers[diffIds.indexOf(digest)];
    if (layer !== undefined) sentLayers.add(digest);
    const before = sentBytes;
    const content = layer === undefined ? Readable.from([config]) : compress(layer.path);
    const onBytes = (bytes: number): void => {
      sentBytes = before + bytes;
      options.onProgress(sentBytes);
    };
    return client.upload(digest, Readable.from(counted(content, onBytes)));
  };
  const pauses = [...RETRY_MS];
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const client = await options.connect();
    try {
      const { missing, warnings } = await client.commit({ id, names });
      for (const digest of missing) await send(client, digest);
      if (missing.length > 0) continue;
      for (const warning of warnings) options.warn(warning);
      return { id, names, layers: new Set(diffIds).size, sentLayers: sentLayers.size, sentBytes };
    } catch (error) {
      const { cause } = error as Error;
      if (cause instanceof ContentError) throw cause;
      const pause = pauses.shift();
      if (pause === undefined || (error instanceof ApiError && error.code < 500 && ![401, 429].includes(error.code)))
        throw error;
      options.warn(`${errorMessage(error)}; trying again`);
      await delay(options.clock, pause);
    }
  }
  throw new Error('the servers keep losing the layers that were sent; run nestor status on one of them');
}

/** Always gzip, because not every node can read zstd. */
async function* compress(path: string): AsyncGenerator<Buffer> {
  try {
    // An error of the source destroys the last stream, whose iteration then throws it.
    yield* pipeline(decompress(readBlob(path)), createGzip({ level: 3, chunkSize: 2 ** 18 }), () => undefined);
  } catch (error) {
    throw new ContentError(`a layer in the archive is damaged: ${errorMessage(error)}`);
  }
}
