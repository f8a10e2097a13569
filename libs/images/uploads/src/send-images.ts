import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { badRequest, type Clock, delay, errorMessage, hasReason } from '#machinery';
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
import { formatSize } from '../../src/transfer-progress';
import { openLayerAfter } from './layer-stream';
import { OTHER_PLATFORMS } from './open-image';
import { UploadRetries } from './upload-retries';
import { type UploadResponse, type UploadsClient } from './uploads-client';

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
  /** `share` is from 0 to 1. The compressed size of the layers is not known in advance. */
  readonly onProgress: (sentBytes: number, share: number) => void;
  readonly note: (message: string) => void;
}

export interface SentImage {
  readonly id: string;
  readonly names: readonly string[];
  readonly layers: number;
  readonly sentLayers: number;
  readonly sentBytes: number;
}

/**
 * In each round the client asks to commit the image, and sends the blobs that the server lacks. An upload needs three rounds: one
 * sends the configuration, one the layers, and the last stores the names. Several platforms or a lost server need more. A round whose
 * connection breaks does not count.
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
    await checkBaseLayer(variant).catch((error) => options.note(`the image may not start: ${errorMessage(error)}`));
  const session = randomUUID();
  const retries = new UploadRetries();
  const sentLayers = new Set<string>();
  /** The layers whose resumption a server has refused. They are sent from their beginning once. */
  const restarted = new Set<string>();
  let sentBytes = 0;
  const sizeOf = (digests: readonly string[]): number =>
    digests.reduce((bytes, digest) => bytes + (layers.get(digest)?.size ?? 0), 0);
  const send = async (client: UploadsClient, digest: string, { missing, partial }: UploadResponse): Promise<void> => {
    const layer = layers.get(digest);
    if (layer !== undefined) sentLayers.add(digest);
    const totalBytes = sizeOf([...new Set([...sentLayers, ...missing])]);
    const doneBytes = totalBytes - sizeOf(missing.slice(missing.indexOf(digest)));
    let readBytes = 0;
    const kept = restarted.delete(digest) ? undefined : partial?.[digest];
    const { offset, content } =
      layer === undefined
        ? { offset: 0, content: Readable.from(configs.filter((one) => digestOf(one) === digest)) }
        : await openLayerAfter(layer.path, kept, (bytes) => (readBytes = bytes));
    if (offset > 0) options.note(`resuming a layer after the ${formatSize(offset)} that the server has`);
    const before = sentBytes;
    const onBytes = (bytes: number): void => {
      sentBytes = before + bytes;
      options.onProgress(sentBytes, totalBytes === 0 ? 0 : (doneBytes + readBytes) / totalBytes);
    };
    try {
      const body = Readable.from(counted(content, onBytes), { objectMode: false });
      await client.upload(digest, body, { session, offset, layerBytes: layer?.size ?? 0 });
      retries.confirm(digest, Infinity);
    } catch (error) {
      // A load balancer may have chosen another server, or the partial blob has expired.
      if (offset === 0 || !hasReason(error, 'BadRequest')) throw error;
      restarted.add(digest);
    }
  };
  let rounds = 0;
  while (rounds < MAX_ROUNDS) {
    const client = await options.connect();
    try {
      const response = await client.commit(
        { ...request, keepsLatest: options.keepsLatest },
        { session, layerBytes: sizeOf([...layers.keys()]) },
      );
      const { missing, partial = {}, warnings, isMultiPlatform } = response;
      if (others.length > 0 && !isMultiPlatform)
        throw badRequest('this server takes one platform for each image; upgrade all servers, or pass one --platform');
      for (const digest of missing) retries.confirm(digest, partial[digest]?.bytes ?? 0);
      for (const digest of missing) await send(client, digest, response);
      rounds++;
      if (missing.length > 0) continue;
      for (const warning of warnings) options.note(warning);
      return { id, names, layers: layers.size, sentLayers: sentLayers.size, sentBytes };
    } catch (error) {
      const { cause } = error as Error;
      if (cause instanceof ContentError) throw cause;
      const pause = error instanceof ContentError ? undefined : retries.pauseAfter(error);
      if (pause === undefined) throw error;
      options.note(`${errorMessage(error)}; trying again`);
      await delay(options.clock, pause);
    }
  }
  throw new Error('the servers keep losing the layers that were sent; run nestor status on one of them');
}
