import { type Clock } from '#machinery';
import { RuntimeError } from '#host';
import { type DiskUsage, type GarbagePolicy, type ImageCollection } from './image-service';
import { type Catalog, type ImageRecord } from './catalog';
import { type BlobStore } from './content/blob-store';
import { bytesToFree, collectable, onlyIn, removeGarbage } from './garbage';
import { findImage, withoutName } from './image-names';
import { type LayerStore } from './layers/layer-store';

/** How long a partial download can be resumed. */
const partialLifetimeMs = 24 * 3_600_000;
/** Younger layers and blobs without an image may belong to a pull in progress, in this process or another. */
const orphanAgeMs = 3_600_000;

export interface Pruned {
  /** IDs of the removed images. */
  readonly images: readonly string[];
  readonly freedBytes: number;
}

export interface ReclaimerOptions {
  readonly clock: Clock;
  /** Usage of the file system that contains the store. */
  readonly disk: () => Promise<DiskUsage>;
  readonly catalog: Catalog;
  readonly blobs: BlobStore;
  readonly layers: LayerStore;
}

function isPrunable({ users, isPinned, tags, digests }: ImageRecord, all: boolean): boolean {
  const hasName = tags.length + digests.length > 0;
  return users.length === 0 && !isPinned && (all || !hasName);
}

/** Removes images, and layers and blobs that no image needs. */
export class Reclaimer {
  constructor(private readonly options: ReclaimerOptions) {}

  async cleanPartials(): Promise<number> {
    return this.options.blobs.cleanPartials(this.options.clock.now() - partialLifetimeMs);
  }

  remove(name: string): Promise<Pruned> {
    return this.removeImages((images) => {
      const found = findImage(images, name);
      if (found === undefined) return images;
      const left = withoutName(found, name);
      if (left !== undefined) return images.map((image) => (image === found ? left : image));
      const [user] = found.users;
      if (user !== undefined) {
        throw new RuntimeError('invalid-argument', `image "${name}" is in use by container ${user}`);
      }
      return images.filter((image) => image !== found);
    });
  }

  async listPrunable(all: boolean): Promise<readonly ImageRecord[]> {
    return (await this.options.catalog.read()).filter((image) => isPrunable(image, all));
  }

  async prune(all: boolean, onlyIds?: readonly string[]): Promise<Pruned> {
    const isRemoved = (image: ImageRecord): boolean => isPrunable(image, all) && (onlyIds?.includes(image.id) ?? true);
    const removed = await this.removeImages((images) => images.filter((image) => !isRemoved(image)));
    return { images: removed.images, freedBytes: removed.freedBytes + (await this.sweep()) };
  }

  /** Frees space according to the policy: first layers and blobs without an image, then unused images. */
  async collect(policy: GarbagePolicy): Promise<ImageCollection> {
    const disk = await this.options.disk();
    const freedBytes = bytesToFree(disk, policy) > 0 ? await this.sweep() : 0;
    const now = this.options.clock.now();
    return removeGarbage(await this.options.catalog.read(), { policy, now, disk, freedBytes }, ({ id }) =>
      // Checked again, because the image may have got a container or a name of its own.
      this.removeImages((images) => images.filter((one) => one.id !== id || collectable([one], 0, now).length === 0)),
    );
  }

  /** Removes layers and blobs without an image, unless they are so young that a pull may be about to use them. */
  private async sweep(): Promise<number> {
    const { catalog, layers, blobs, clock } = this.options;
    const before = clock.now() - orphanAgeMs;
    let freed = await this.cleanPartials();
    await catalog.update(async (images) => {
      const known = onlyIn(images, []);
      for (const { chainId, bytes, modifiedAt } of await layers.list()) {
        if (known.layers.includes(chainId) || modifiedAt > before) continue;
        await layers.trash(chainId);
        freed += bytes;
      }
      for (const { digest, size, modifiedAt } of await blobs.list()) {
        if (known.blobs.includes(digest) || modifiedAt > before) continue;
        await blobs.remove(digest);
        freed += size;
      }
      return { images, result: undefined };
    });
    await layers.emptyTrash();
    return freed;
  }

  /** Removes the images that `select` does not return, with the layers and blobs that only they need. */
  private async removeImages(select: (images: readonly ImageRecord[]) => readonly ImageRecord[]): Promise<Pruned> {
    const { catalog, layers, blobs } = this.options;
    const removed = await catalog.update(async (images) => {
      const kept = select(images);
      const ids = new Set(kept.map(({ id }) => id));
      const gone = images.filter(({ id }) => !ids.has(id));
      const result = { images: gone.map(({ id }) => id), ...onlyIn(gone, kept) };
      return {
        images: kept.length === images.length && kept.every((image, at) => image === images[at]) ? images : kept,
        result,
      };
    });
    // Files are removed after the catalog entries, so that a crash leaves unused files, and not images without layers.
    let freedBytes = 0;
    await catalog.update(async (images) => {
      // Checked again, because an image with the same layers may have been added since.
      const needed = onlyIn(images, []);
      for (const layer of removed.layers.filter((one) => !needed.layers.includes(one))) {
        freedBytes += (await layers.size(layer)) ?? 0;
        await layers.trash(layer);
      }
      for (const blob of removed.blobs.filter((one) => !needed.blobs.includes(one))) {
        freedBytes += (await blobs.size(blob)) ?? 0;
        await blobs.remove(blob);
      }
      return { images, result: undefined };
    });
    await layers.emptyTrash();
    return { images: removed.images, freedBytes };
  }
}
