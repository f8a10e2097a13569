import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import { ApiError, badRequest, type Clock, delay, errorMessage } from '#machinery';
import { type ArchivedImage, archivedVariants, configOf } from '../../src/archive/image-archive';
import { Spool, store } from '../../src/archive/spool';
import { digestOf } from '../../src/content/digest';
import { parseConfig } from '../../src/image-config';
import { counted, decompress, readBlob } from '../../src/layers/decompress';
import { diffIdOf } from '../../src/layers/unpack';
import { defaultLimits } from '../../src/options';
import { parseJson } from '../../src/registry/manifest';
import { type Platform } from '../../src/registry/platform';
import { ContentError } from '../../src/registry/registry-error';
import { readTar } from '../../src/tar/tar-reader';
import { OTHER_PLATFORMS } from './open-image';
import { type UploadsClient } from './uploads-client';

export interface SendOptions {
  /** Called for each attempt, since credentials expire. */
  readonly connect: () => Promise<UploadsClient>;
  /** They select among the images of an index. The first becomes the platform of a root file system. */
  readonly platforms: readonly Platform[];
  /** An empty directory, which the caller removes. */
  readonly scratch: string;
  /** See `UploadRequest`. */
  readonly keepsLatest?: boolean;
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
 * sends the configuration, one the layers, and the last stores the names. Several platforms or a lost server need more.
 */
const MAX_ROUNDS = 12;
/** By `e_machine` of elf(5). */
const ELF_ARCHITECTURES: Readonly<Record<number, string>> = { 62: 'amd64', 183: 'arm64' };

/**
 * Uploads the images in a `docker save` archive or OCI image layout. `names` replace the names in the archive. Several archives
 * must have the same image, each for another platform.
 */
export async function* sendArchives(
  archives: readonly Readable[],
  names: readonly string[] | undefined,
  options: SendOptions,
): AsyncGenerator<SentImage> {
  const images: ArchivedImage[][] = [];
  for (const [index, archive] of archives.entries()) {
    const spool = await Spool.read(archive, join(options.scratch, `archive-${index}`), defaultLimits, () => undefined);
    images.push(...(await archivedVariants(spool, options.platforms)));
  }
  if (images.length === 0) throw new ContentError('the archive has no image');
  if (images.flat().some(({ tags }) => (names ?? tags).length === 0))
    throw new ContentError(
      'an image in the archive has no name, so no pod could use it; save it by its name instead of its ID',
    );
  for (const variants of archives.length > 1 ? [images.flat()] : images)
    yield await sendImage(variants, names ?? variants[0]!.tags, options);
}

/** Uploads an image whose only layer is this archive. */
export async function sendRootFilesystem(archive: Readable, name: string, options: SendOptions): Promise<SentImage> {
  const layer = await store(join(options.scratch, 'layer'), archive);
  // Otherwise only the nodes would notice that it is no archive, after it has replaced a working image.
  for await (const _ of readTar(decompress(readBlob(layer.path))));
  const diffId = await diffIdOf(layer.path, defaultLimits);
  // The fixed time gives the same archive the same image ID.
  const { body } = configOf(diffId, options.platforms[0]!, {}, new Date(0).toISOString());
  return sendImage([{ tags: [], config: body, layers: [layer] }], [name], options);
}

/** Builders label an image with the platform that they were asked for, even if its base image exists only for another. */
async function checkBaseLayer({ config, layers: [base] }: ArchivedImage): Promise<void> {
  const { architecture } = parseConfig(config).platform;
  let found: string | undefined;
  for await (const { content } of base ? readTar(decompress(readBlob(base.path))) : []) {
    const head = (await content[Symbol.asyncIterator]().next()).value as Buffer | undefined;
    if (head?.toString('latin1', 0, 4) === '\x7fELF') found = ELF_ARCHITECTURES[head[18] ?? 0] ?? found;
    if (found === architecture) return;
  }
  if (found) throw new ContentError(`its programs are for ${found}; use a base image that exists for ${architecture}`);
}

function listLayers({ config, layers }: ArchivedImage) {
  const { diffIds } = parseConfig(config);
  if (diffIds.length !== layers.length) throw new ContentError('mismatched image rootfs and manifest layers');
  return diffIds.map((digest, index) => [digest, layers[index]] as const);
}

async function sendImage(
  variants: ArchivedImage[],
  names: readonly string[],
  options: SendOptions,
): Promise<SentImage> {
  const [first, ...others] = variants.map(({ config }) => config) as [Buffer, ...Buffer[]];
  const linked = { ...parseJson(first, 'configuration'), [OTHER_PLATFORMS]: others.map((other) => digestOf(other)) };
  const configs = [others.length === 0 ? first : Buffer.from(JSON.stringify(linked)), ...others] as const;
  const id = digestOf(configs[0]);
  const request = others.length === 0 ? { id, names } : { multiPlatformId: id, names };
  const layers = new Map(variants.flatMap(listLayers));
  // Not a refusal, because a cross-compiled static program needs nothing from its base image.
  for (const variant of variants)
    await checkBaseLayer(variant).catch((error) => options.warn(`the image may not start: ${errorMessage(error)}`));
  const sentLayers = new Set<string>();
  let sentBytes = 0;
  const send = (client: UploadsClient, digest: string): Promise<void> => {
    const layer = layers.get(digest);
    if (layer !== undefined) sentLayers.add(digest);
    const before = sentBytes;
    const content =
      layer === undefined ? Readable.from(configs.filter((one) => digestOf(one) === digest)) : compress(layer.path);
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
      const { missing, warnings, isMultiPlatform } = await client.commit({
        ...request,
        keepsLatest: options.keepsLatest,
      });
      if (others.length > 0 && !isMultiPlatform)
        throw badRequest('this server takes one platform for each image; upgrade all servers, or pass one --platform');
      for (const digest of missing) await send(client, digest);
      if (missing.length > 0) continue;
      for (const warning of warnings) options.warn(warning);
      return { id, names, layers: layers.size, sentLayers: sentLayers.size, sentBytes };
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
