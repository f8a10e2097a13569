import path from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { type ImageConfig } from './image-config';
import { type Mutex } from './options';

export interface ImageRecord {
  /** The digest of the image's configuration. */
  readonly id: string;
  /** `docker.io/library/nginx:1.27` */
  readonly tags: readonly string[];
  /** `docker.io/library/nginx@sha256:…` */
  readonly digests: readonly string[];
  /** By tag: the digest that its last pull resolved to. `digests` cannot tell, since several indexes may list one image. */
  readonly pulledDigests?: Readonly<Record<string, string>>;
  /** The digests of its manifests, configuration and compressed layers. */
  readonly blobs: readonly string[];
  /** The chain IDs of its layers, lowest first. */
  readonly layers: readonly string[];
  /** The size of the unpacked layers. */
  readonly sizeBytes: number;
  readonly config: ImageConfig;
  /** When the image was added to the store, in milliseconds since the epoch. */
  readonly createdAt: number;
  /** When a container last started or stopped using it, in milliseconds since the epoch. */
  readonly lastUsedAt: number;
  /** Whether garbage collection keeps the image in any case. */
  readonly isPinned: boolean;
  /** IDs of the containers that need its layers. */
  readonly users: readonly string[];
}

interface CatalogFile {
  readonly version: 1;
  readonly images: readonly ImageRecord[];
}

/**
 * The list of images in the store, in one file that is replaced atomically. Several processes may share it, such as a node agent
 * and the command line: each access reads the file again, and changes hold a machine-wide mutex.
 */
export class Catalog {
  private readonly file: string;

  constructor(
    private readonly directory: string,
    private readonly mutex: Mutex,
  ) {
    this.file = path.join(directory, 'images.json');
  }

  async read(): Promise<readonly ImageRecord[]> {
    const text = await readPrivateFile(this.file);
    if (text === undefined) return [];
    try {
      const { version, images } = JSON.parse(text) as Partial<CatalogFile>;
      if (version === 1 && Array.isArray(images)) return images as readonly ImageRecord[];
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw new Error(`${this.file} is damaged or has an unsupported version`);
  }

  /**
   * Replaces the list by the one that `change` returns. Holds the mutex meanwhile, so `change` should be fast. Returning the same
   * array writes nothing.
   */
  update<T>(
    change: (images: readonly ImageRecord[]) => Promise<{ images: readonly ImageRecord[]; result: T }>,
  ): Promise<T> {
    return this.mutex(this.directory, async () => {
      const before = await this.read();
      const { images, result } = await change(before);
      if (images !== before) {
        const content: CatalogFile = { version: 1, images };
        await writeFileAtomically(this.file, `${JSON.stringify(content)}\n`);
      }
      return result;
    });
  }
}
