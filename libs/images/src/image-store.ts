import fs from 'node:fs/promises';
import { type Readable } from 'node:stream';
import { RuntimeError } from '#host';
import {
  defaultGarbagePolicy,
  type DiskUsage,
  type ImageCollection,
  type ImageContent,
  type ImageCredentials,
  type ImageDetails,
  type ImageStatus,
  isOnlyUploaded,
} from './image-service';
import { ArchiveImporter, type ImportOptions } from './archive/archive-importer';
import { Catalog, type ImageRecord } from './catalog';
import { BlobStore } from './content/blob-store';
import { toPullError, invalidImageName } from './errors';
import { onlyIn } from './garbage';
import { ImageAdder, type ImageProgress } from './image-adder';
import { type ImageConfig } from './image-config';
import { findImage, namesOf } from './image-names';
import { type Pruned, Reclaimer } from './reclaimer';
import { LayerStore } from './layers/layer-store';
import { type LocalImage } from './local/docker-archive';
import { defaultLimits, type ImageStoreOptions } from './options';
import { Puller } from './pull';
import { formatReference, parseReference } from './reference';
import { machinePlatform } from './registry/platform';
import { RegistryClient } from './registry/registry-client';

/** The layers and configuration for a container. */
export interface RootFilesystem {
  readonly imageId: string;
  /** Directories for overlayfs, lowest first. Must not be modified. An image may have no layers. */
  readonly layers: readonly string[];
  readonly config: ImageConfig;
}

/**
 * The images of the native runtime. Methods may be called concurrently, also by several processes on the same directory. They
 * reject with `RuntimeError`, whose message is suitable for a pod's status.
 */
export class ImageStore {
  private readonly blobs: BlobStore;
  private readonly layers: LayerStore;
  private readonly catalog: Catalog;
  private readonly reclaimer: Reclaimer;
  private readonly client: RegistryClient;
  private readonly puller: Puller;
  private readonly adder: ImageAdder;
  private readonly importer: ArchiveImporter;
  private readonly closing = new AbortController();

  private constructor(private readonly options: ImageStoreOptions) {
    const { directory, clock, random, logger, mutex, registries = {}, network, mirrorLogins } = options;
    const limits = { ...defaultLimits, ...options.limits };
    const platform = options.platform ?? machinePlatform();
    this.blobs = new BlobStore(directory);
    this.layers = new LayerStore({
      directory,
      logger,
      limits,
      devices: options.devices ?? 'ignore',
      isDurable: options.isDurable ?? true,
    });
    this.catalog = new Catalog(directory, mutex);
    this.reclaimer = new Reclaimer({
      clock,
      disk: options.disk ?? (() => diskOf(directory)),
      catalog: this.catalog,
      blobs: this.blobs,
      layers: this.layers,
    });
    this.client = new RegistryClient({ registries, network, mirrorLogins, clock, random, logger });
    const { blobs, layers, catalog, client } = this;
    this.puller = new Puller({ blobs, client, platform, limits, clock });
    this.adder = new ImageAdder({ layers, catalog, clock });
    const { signal } = this.closing;
    this.importer = new ArchiveImporter({ blobs, layers, adder: this.adder, platform, limits, clock, signal });
  }

  /** Opens a store. Creates the directory if necessary, and removes temporary files that a crash has left. */
  static async open(options: ImageStoreOptions): Promise<ImageStore> {
    await fs.mkdir(options.directory, { recursive: true, mode: 0o700 });
    // No other user may write to the directory, because unpacking relies on that.
    await fs.chmod(options.directory, 0o700);
    const store = new ImageStore(options);
    await store.blobs.open();
    await store.layers.open();
    await store.reclaimer.cleanPartials();
    await store.catalog.read();
    return store;
  }

  /**
   * Pulls an image. Fetches only missing blobs, and resumes partial downloads. If `signal` aborts, other callers that pull the
   * same image continue.
   * @returns its ID
   */
  async pull(
    image: string,
    credentials?: ImageCredentials,
    progress: ImageProgress = () => undefined,
    signal?: AbortSignal,
  ): Promise<string> {
    const reference = parseReference(image);
    if (reference === undefined) throw invalidImageName(image);
    const either = signal === undefined ? this.closing.signal : AbortSignal.any([this.closing.signal, signal]);
    try {
      const isKnown = (await this.status(image)) !== undefined;
      const resolved = await this.puller.resolve(reference, credentials, isKnown, () => this.listPrivateIds(), either);
      const { tag } = namesOf(reference);
      const named = namesOf({ ...reference, digest: resolved.digest });
      await this.adder.add(resolved.chain, progress, either, {
        id: resolved.id,
        tags: tag === undefined ? [] : [tag],
        digests: named.digest === undefined ? [] : [named.digest],
        ...(tag === undefined ? {} : { pulledDigests: { [tag]: resolved.digest } }),
        blobs: resolved.blobs,
        parsed: resolved.parsed,
      });
      return resolved.id;
    } catch (error) {
      throw toPullError(formatReference(reference), error);
    }
  }

  /** The configurations and layers that the store has only because namespaces have uploaded them. */
  private async listPrivateIds(): Promise<Set<string>> {
    const images = await this.catalog.read();
    const isPrivate = (image: ImageRecord): boolean => isOnlyUploaded(image) && image.digests.length === 0;
    const { layers, blobs } = onlyIn(
      images.filter(isPrivate),
      images.filter((image) => !isPrivate(image)),
    );
    return new Set([...layers, ...blobs]);
  }

  /** Adds the images in a `docker save` archive or OCI image layout, which may be compressed, and returns their IDs. */
  load(archive: Readable, progress: ImageProgress = () => undefined): Promise<string[]> {
    return this.importer.load(archive, progress);
  }

  /** Like `docker import`, creates an image from a plain or compressed root file system archive. Returns its ID. */
  import(archive: Readable, options: ImportOptions = {}): Promise<string> {
    return this.importer.import(archive, options);
  }

  /** Adds an image that is made from files of this machine. Its tags must be normalized. */
  addLocal(image: LocalImage): Promise<void> {
    return this.importer.addLocal(image);
  }

  /** Adds an image under a normalized name. Rejects with the errors of `image`, too. */
  add(name: string, image: ImageContent): Promise<void> {
    return this.importer.add(name, image);
  }

  /** Finds an image by tag, digest or ID. Undefined if it does not exist or the name is invalid. */
  async status(image: string): Promise<ImageStatus | undefined> {
    const found = findImage(await this.catalog.read(), image);
    return found === undefined ? undefined : statusOf(found);
  }

  /** Like `status`, with what the image declares, and the digest of the last pull of `name`. */
  async inspect(image: string, name: string): Promise<ImageDetails | undefined> {
    const found = findImage(await this.catalog.read(), image);
    if (found === undefined) return undefined;
    const reference = parseReference(name);
    const pulledDigest = reference && found.pulledDigests?.[formatReference(reference)];
    return { ...statusOf(found), volumes: found.config.volumes, healthcheck: found.config.healthcheck, pulledDigest };
  }

  async list(): Promise<readonly ImageStatus[]> {
    return (await this.catalog.read()).map(statusOf);
  }

  /**
   * The layers and configuration for a container. Marks the image as used by `user`, the container's ID, until `release`.
   * Meanwhile its layers are kept, even if all its names are removed.
   */
  async rootfs(image: string, user: string): Promise<RootFilesystem> {
    const now = this.options.clock.now();
    const record = await this.catalog.update(async (images) => {
      const found = findImage(images, image);
      if (found === undefined) throw new RuntimeError('image-not-found', `image "${image}": not found`);
      const users = [...new Set([...found.users, user])];
      const changed = { ...found, users, lastUsedAt: now };
      return { images: images.map((one) => (one === found ? changed : one)), result: changed };
    });
    return {
      imageId: record.id,
      layers: record.layers.map((chainId) => this.layers.directory(chainId)),
      config: record.config,
    };
  }

  /** Ends the use of images by a container. Does nothing if it uses none. */
  async release(user: string): Promise<void> {
    const now = this.options.clock.now();
    await this.catalog.update(async (images) => {
      if (!images.some(({ users }) => users.includes(user))) return { images, result: undefined };
      const changed = images.map((image) =>
        image.users.includes(user)
          ? { ...image, users: image.users.filter((one) => one !== user), lastUsedAt: now }
          : image,
      );
      return { images: changed, result: undefined };
    });
  }

  /** The IDs of all containers that use images. At its start a runtime releases those that no longer exist. */
  async users(): Promise<readonly string[]> {
    return [...new Set((await this.catalog.read()).flatMap(({ users }) => users))];
  }

  /** Pins an image, so that garbage collection keeps it. */
  async pin(image: string): Promise<void> {
    await this.catalog.update(async (images) => {
      const found = findImage(images, image);
      if (found === undefined) throw new RuntimeError('image-not-found', `image "${image}": not found`);
      return { images: images.map((one) => (one === found ? { ...one, isPinned: true } : one)), result: undefined };
    });
  }

  /**
   * Removes a name, and with its last name also the image. An ID stands for all names. Succeeds if the image does not exist.
   * Rejects with `invalid-argument` while a container uses it.
   */
  remove(image: string): Promise<Pruned> {
    return this.reclaimer.remove(image);
  }

  /**
   * Removes unused images without names, and layers and blobs without an image.
   * @param all also removes unused images with names
   * @param onlyIds keeps the images with other IDs
   */
  prune(all = false, onlyIds?: readonly string[]): Promise<Pruned> {
    return this.reclaimer.prune(all, onlyIds);
  }

  /** Lists the unused, unpinned images that `prune` would delete, for its plan. With `all`, also those that have a name. */
  listPrunable(all: boolean): Promise<readonly Pick<ImageStatus, 'id' | 'tags'>[]> {
    return this.reclaimer.listPrunable(all);
  }

  /**
   * Removes unused images if the disk is too full, like the kubelet. The result shows how many bytes had to be freed and were.
   */
  collectGarbage(policy = defaultGarbagePolicy): Promise<ImageCollection> {
    return this.reclaimer.collect(policy);
  }

  /** Aborts running operations. Images are kept. */
  async close(): Promise<void> {
    this.closing.abort(new RuntimeError('unavailable', 'the image store is closed'));
    await this.client.close();
  }
}

export async function diskOf(directory: string): Promise<DiskUsage> {
  const { bsize, blocks, bavail } = await fs.statfs(directory);
  return { capacityBytes: bsize * blocks, availableBytes: bsize * bavail };
}

/** The ID and configuration of an image in the store in `directory`. Writes nothing, so it also works outside the store's user namespace. */
export async function readImageConfig(
  { directory, mutex }: Pick<ImageStoreOptions, 'directory' | 'mutex'>,
  image: string,
): Promise<(ImageRecord['config'] & { readonly id: string }) | undefined> {
  const record = findImage(await new Catalog(directory, mutex).read(), image);
  return record && { ...record.config, id: record.id };
}

/** The status of an image, with its user as a UID or name. No user means root. */
function statusOf({ id, tags, digests, sizeBytes, config }: ImageRecord): ImageStatus {
  const [user = ''] = (config.user ?? '').split(':');
  const who = user === '' ? { uid: 0 } : /^\d+$/.test(user) ? { uid: Number(user) } : { username: user };
  return { id, tags, digests, sizeBytes, ...who };
}
