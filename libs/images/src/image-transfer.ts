import fs from 'node:fs/promises';
import path from 'node:path';
import { exists } from '#host';
import { Catalog, type ImageRecord } from './catalog';
import { BlobStore } from './content/blob-store';
import { withImage } from './image-names';
import { layerFolder } from './layers/layer-store';
import { type Mutex } from './options';

/** Images that are to be copied from one store to another. Loaded images have no archives any more, so layers are copied unpacked. */
export interface ImageSelection {
  readonly images: readonly ImageRecord[];
  /** Folders in the store's `layers`. */
  readonly layerFolders: readonly string[];
  /** The configuration of each image, by its ID. */
  readonly configs: Readonly<Record<string, string>>;
}

/** Selects the images with a name, except pinned ones, which every node builds itself. */
export async function selectImages(directory: string, mutex: Mutex, withPulled: boolean): Promise<ImageSelection> {
  const images = (await new Catalog(directory, mutex).read())
    .filter(({ tags, digests, isPinned }) => !isPinned && (digests.length === 0 ? tags.length > 0 : withPulled))
    .map((image) => ({ ...image, blobs: [image.id], users: [] }));
  const blobs = new BlobStore(directory);
  const configs: Record<string, string> = {};
  for (const { id } of images) configs[id] = (await blobs.read(id)).toString('base64');
  return { images, configs, layerFolders: [...new Set(images.flatMap(({ layers }) => layers.map(layerFolder)))] };
}

/**
 * Adds selected images to a store, and moves their tags to them. May be repeated.
 * @param layers a directory on the store's file system, from which missing layers are moved
 * @returns the images that are left out, because a layer is in neither place
 */
export async function adoptImages(
  directory: string,
  mutex: Mutex,
  { images, configs, layerFolders }: ImageSelection,
  layers: string,
): Promise<readonly ImageRecord[]> {
  const blobs = new BlobStore(directory);
  await blobs.open();
  await fs.mkdir(path.join(directory, 'layers'), { recursive: true, mode: 0o700 });
  for (const config of Object.values(configs)) await blobs.write(Buffer.from(config, 'base64'));
  return new Catalog(directory, mutex).update(async (known) => {
    const present = new Set<string>();
    for (const folder of layerFolders.filter((name) => /^[0-9a-f]+$/.test(name))) {
      const [source, target] = [path.join(layers, folder), path.join(directory, 'layers', folder)];
      if (!(await exists(target)) && (await exists(source))) await fs.rename(source, target);
      if (await exists(target)) present.add(folder);
    }
    const isComplete = (image: ImageRecord): boolean => image.layers.every((id) => present.has(layerFolder(id)));
    return {
      images: images.filter(isComplete).reduce(withImage, known),
      result: images.filter((image) => !isComplete(image)),
    };
  });
}
