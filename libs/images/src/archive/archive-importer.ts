import fs from 'node:fs/promises';
import { join } from 'node:path';
import { addAbortSignal, type Readable } from 'node:stream';
import { type Clock, errorMessage, Semaphore } from '#machinery';
import { RuntimeError } from '#host';
import { type BlobStore } from '../content/blob-store';
import { chainIds, digestOf } from '../content/digest';
import { invalidImageName } from '../errors';
import { type ImageAdder, type ImageProgress } from '../image-adder';
import { parseConfig, type ParsedConfig } from '../image-config';
import { type ImageContent } from '../image-service';
import { type ChainLayer, type LayerStore } from '../layers/layer-store';
import { diffIdOf } from '../layers/unpack';
import { fileArchive, formatConfig, type LocalImage } from '../local/docker-archive';
import { type ImageLimits } from '../options';
import { formatReference, parseReference } from '../reference';
import { type Platform } from '../registry/platform';
import { archivedImages, configOf } from './image-archive';
import { Spool, type SpooledFile, store } from './spool';

export interface ImportOptions {
  readonly reference?: string;
  /** Fields of the image's configuration, with Docker's names: `Cmd`, `Env` … */
  readonly config?: Readonly<Record<string, unknown>>;
  readonly progress?: ImageProgress;
}

interface Dependencies {
  readonly blobs: BlobStore;
  readonly layers: LayerStore;
  readonly adder: ImageAdder;
  readonly platform: Platform;
  readonly limits: ImageLimits;
  readonly clock: Clock;
  /** Aborts running imports. */
  readonly signal: AbortSignal;
}

/** Adds images from archives (`nestor image load`, `nestor image import`). */
export class ArchiveImporter {
  constructor(private readonly dependencies: Dependencies) {}

  /** Adds the images in a `docker save` archive or OCI image layout, which may be compressed, and returns their IDs. */
  async load(archive: Readable, progress: ImageProgress = () => undefined): Promise<string[]> {
    const { blobs, layers, adder, platform, limits, signal } = this.dependencies;
    return archived('load', archive, async () => {
      const directory = layers.newTemporary('load');
      try {
        const onRead = (current: number): void => progress({ layer: '', phase: 'reading', current, total: 0 });
        const spool = await Spool.read(archive as AsyncIterable<Buffer>, directory, limits, onRead);
        const ids: string[] = [];
        for (const { tags, config, layers: files } of await archivedImages(spool, platform)) {
          const parsed = parseConfig(config);
          if (parsed.diffIds.length !== files.length) throw new Error('mismatched image rootfs and manifest layers');
          const chain = localChain(parsed, files);
          const id = digestOf(config);
          await blobs.write(config, id);
          await adder.add(chain, progress, signal, { id, tags, digests: [], blobs: [id], parsed });
          ids.push(id);
        }
        return ids;
      } finally {
        await fs.rm(directory, { recursive: true, force: true });
      }
    });
  }

  /** Like `docker import`, creates an image from a plain or compressed root file system archive. Returns its ID. */
  async import(
    archive: Readable,
    { reference: name, config = {}, progress = () => undefined }: ImportOptions = {},
  ): Promise<string> {
    const reference = name === undefined ? undefined : parseReference(name);
    if (name !== undefined && (reference === undefined || reference.digest !== undefined)) throw invalidImageName(name);
    const { blobs, layers, adder, platform, limits, clock, signal } = this.dependencies;
    return archived('import', archive, async () => {
      const file = layers.newTemporary('import');
      try {
        const spooled = await store(file, archive as AsyncIterable<Buffer>);
        const diffId = await diffIdOf(file, limits);
        const { body, id } = configOf(diffId, platform, config, new Date(clock.now()).toISOString());
        await blobs.write(body, id);
        const parsed = parseConfig(body);
        const tags = reference === undefined ? [] : [formatReference(reference)];
        const added = { id, tags, digests: [], blobs: [id], parsed };
        await adder.add(localChain(parsed, [spooled]), progress, signal, added);
        return id;
      } finally {
        await fs.rm(file, { force: true });
      }
    });
  }

  /**
   * Adds an image that is made from files of this machine. The result is the same as with `load(dockerArchive(image))`, but the files are
   * hashed once instead of three times, which a node's first start waits for.
   */
  async addLocal(image: LocalImage): Promise<void> {
    const { blobs, layers, adder, signal } = this.dependencies;
    const archive = addAbortSignal(signal, fileArchive(image.files));
    const file = layers.newTemporary('local');
    await archived('load', archive, async () => {
      const diffId = await layers.createLowest(archive as AsyncIterable<Buffer>);
      const config = Buffer.from(formatConfig(image, diffId));
      const id = await blobs.write(config);
      // The archive is needed only if another process removes the layer before the catalog has the image.
      const storeArchive = async (): Promise<SpooledFile> => {
        await fs.rm(file, { force: true });
        return store(file, fileArchive(image.files) as AsyncIterable<Buffer>);
      };
      const added = { id, tags: image.tags, digests: [], blobs: [id], parsed: parseConfig(config) };
      await adder.add([{ chainId: diffId, diffId, archive: storeArchive }], () => undefined, signal, added);
    }).finally(() => fs.rm(file, { force: true }));
  }

  /** Adds an image under a normalized name. Reads only the layers that the store lacks, and verifies them. */
  async add(name: string, image: ImageContent): Promise<void> {
    const { blobs, layers, adder, signal } = this.dependencies;
    const parsed = parseConfig(image.config);
    const id = await blobs.write(image.config);
    const directory = layers.newTemporary('add');
    const downloads = new Semaphore(3);
    let count = 0;
    const download = async (diffId: string, aborted: AbortSignal): Promise<SpooledFile> => {
      aborted.throwIfAborted();
      const { content } = await image.openLayer(diffId);
      return store(join(directory, `${count++}`), addAbortSignal(aborted, content)).finally(() => content.destroy());
    };
    const chain = localChain(parsed, []).map((layer): ChainLayer => ({
      ...layer,
      archive: (aborted) => downloads.run(() => download(layer.diffId, aborted)),
    }));
    try {
      await fs.mkdir(directory, { mode: 0o700 });
      await adder.add(chain, () => undefined, signal, { id, tags: [name], digests: [], blobs: [id], parsed });
    } finally {
      await fs.rm(directory, { recursive: true, force: true });
    }
  }
}

async function archived<T>(what: string, archive: Readable, work: () => Promise<T>): Promise<T> {
  // Reading the archive reports its errors. Without this listener, an earlier one would end the process.
  archive.on('error', () => undefined);
  try {
    return await work();
  } catch (error) {
    if (error instanceof RuntimeError) throw error;
    throw new RuntimeError('pull-failed', `failed to ${what} the archive: ${errorMessage(error)}`);
  }
}

function localChain({ diffIds }: ParsedConfig, files: readonly { path: string; size: number }[]): ChainLayer[] {
  const chain = chainIds(diffIds);
  return diffIds.map((diffId, index) => ({
    diffId,
    chainId: chain[index] ?? '',
    archive: async () => files[index] ?? { path: '', size: 0 },
  }));
}
