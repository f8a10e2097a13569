import { ImageStore, type ImageStoreOptions } from '#images';
import { Semaphore } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { RuntimeError } from '../container-runtime';
import { ImageVolumes } from '../image-volumes';
import { type Engine } from './engine';

export interface DockerImageVolumesOptions extends BaseDependencies {
  /** Where images of volumes are unpacked. Absent: pods with image volumes do not start. */
  readonly imageVolumes?: Pick<ImageStoreOptions, 'directory' | 'mutex'>;
}

interface Opened {
  readonly store: ImageStore;
  readonly volumes: ImageVolumes;
}

/**
 * Image volumes on an engine. Engines before 28 cannot mount images, and later ones not at a path of the host, where `subPath` is
 * resolved. So the engine saves the image as an archive, which is unpacked here while a volume uses it.
 */
export class DockerImageVolumes {
  private opening: Promise<Opened> | undefined;
  /** One at a time: an image that is unpacked has no user yet, and must not be pruned. */
  private readonly semaphore = new Semaphore(1);
  /** Ids in the store, by the engine's: with containerd's image store they differ. */
  private readonly storeIds = new Map<string, string>();

  constructor(
    private readonly engine: Engine,
    private readonly options: DockerImageVolumesOptions,
  ) {}

  mount(image: string, directory: string): Promise<void> {
    return this.semaphore.run(async () => {
      const { store, volumes } = await this.open();
      const { Id } = await this.engine.call((docker) => docker.inspectImage(image), 'image-not-found');
      const known = this.storeIds.get(Id) ?? Id;
      const id = (await store.status(known)) === undefined ? await this.unpack(store, image, Id) : known;
      await volumes.mount(id, directory);
    });
  }

  unmount(directory: string): Promise<void> {
    return this.semaphore.run(async () => {
      const { store, volumes } = await this.open();
      await volumes.unmount(directory);
      await store.prune(true);
    });
  }

  async close(): Promise<void> {
    const opened = await this.opening?.catch(() => undefined);
    await opened?.store.close();
  }

  private async unpack(store: ImageStore, image: string, engineId: string): Promise<string> {
    const archive = await this.engine.call((docker) => docker.saveImage(image));
    const [id] = await store.load(archive);
    if (id === undefined) throw new RuntimeError('create-failed', `the engine's archive of image "${image}" is empty`);
    this.storeIds.set(engineId, id);
    return id;
  }

  private open(): Promise<Opened> {
    this.opening ??= this.openStore().catch((error: unknown) => {
      this.opening = undefined;
      throw error;
    });
    return this.opening;
  }

  private async openStore(): Promise<Opened> {
    const { imageVolumes, clock, random, logger } = this.options;
    if (imageVolumes === undefined)
      throw new RuntimeError('create-failed', 'image volumes need a directory to unpack images in, and there is none');
    const store = await ImageStore.open({ ...imageVolumes, clock, random, logger });
    const volumes = new ImageVolumes(store);
    await volumes.releaseStale();
    await store.prune(true);
    return { store, volumes };
  }
}
