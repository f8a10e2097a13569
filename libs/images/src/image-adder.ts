import { type Clock } from '#machinery';
import { type Catalog, type ImageRecord } from './catalog';
import { type ParsedConfig } from './image-config';
import { withImage } from './image-names';
import { type ChainLayer, type LayerProgress, LayersChangedError, type LayerStore } from './layers/layer-store';

export type ImageProgress = (progress: LayerProgress) => void;

/** How often to try if another process removes layers while the image is added. */
const maxAttempts = 3;

interface Dependencies {
  readonly layers: LayerStore;
  readonly catalog: Catalog;
  readonly clock: Clock;
}

/** Adds an image to the store: first its layers, then the catalog entry, so that listed images are complete. */
export class ImageAdder {
  constructor(private readonly dependencies: Dependencies) {}

  async add(
    chain: readonly ChainLayer[],
    progress: ImageProgress,
    signal: AbortSignal,
    {
      parsed,
      ...names
    }: Pick<ImageRecord, 'id' | 'tags' | 'digests' | 'pulledDigests' | 'blobs'> & { readonly parsed: ParsedConfig },
  ): Promise<void> {
    const { layers: store, catalog, clock } = this.dependencies;
    const layers = chain.map(({ chainId }) => chainId);
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      try {
        await store.ensure(chain, { signal, progress });
      } catch (error) {
        if (error instanceof LayersChangedError) continue;
        throw error;
      }
      const isComplete = await catalog.update(async (images) => {
        const sizes = await Promise.all(layers.map((layer) => store.size(layer)));
        // Another process has removed layers that no image in the catalog needed yet.
        if (sizes.includes(undefined)) return { images, result: false };
        const now = clock.now();
        const added: ImageRecord = {
          ...names,
          layers,
          config: parsed.config,
          sizeBytes: sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0),
          createdAt: now,
          lastUsedAt: now,
          isPinned: false,
          users: [],
        };
        return { images: withImage(images, added), result: true };
      });
      if (isComplete) return;
    }
    throw new LayersChangedError();
  }
}
