/** The terms of CRI's image service, which all runtimes share. */
import { type Readable } from 'node:stream';

export interface ImageStatus {
  readonly id: string;
  readonly tags: readonly string[];
  readonly digests: readonly string[];
  readonly sizeBytes: number;
  /** The image's USER is either in `uid` or, if it is a name, in `username`. */
  readonly uid?: number;
  readonly username?: string;
}

export interface ImageDetails extends ImageStatus {
  readonly volumes: readonly string[];
  /** Docker's `Healthcheck`, not validated. */
  readonly healthcheck?: object;
  /** `sha256:…`, as the registry answered the last pull of the tag. Absent if the runtime does not know it. */
  readonly pulledDigest?: string;
}

/** The start of the name that a node gives to its copy of an uploaded image. */
export const uploadNamePrefix = 'nestor.local/uploads/';
export const isUploadName = (tag: string): boolean => tag.startsWith(uploadNamePrefix);

/** Whether a node has the image only because namespaces have uploaded it. */
export function isOnlyUploaded({ tags }: Pick<ImageStatus, 'tags'>): boolean {
  return tags.length > 0 && tags.every(isUploadName);
}

/** The kubelet's settings for image garbage collection. */
export interface GarbagePolicy {
  /**
   * Above `highThresholdPercent` of disk usage images are removed until usage is at `lowThresholdPercent`
   * (`imageGCHighThresholdPercent`, `imageGCLowThresholdPercent`).
   */
  readonly highThresholdPercent: number;
  readonly lowThresholdPercent: number;
  /** Younger images are kept (`imageMinimumGCAge`). */
  readonly minimumAgeMs: number;
  /** A copy of an uploaded image is removed when it was unused for this long, however empty the disk is. Default: no limit. */
  readonly unusedUploadMs?: number;
  /** The file that records which images the node has brought to an engine. Without it, an engine's images are not collected. */
  readonly engineRecordsFile?: string;
}

export const defaultGarbagePolicy: GarbagePolicy = {
  highThresholdPercent: 85,
  lowThresholdPercent: 80,
  minimumAgeMs: 2 * 60_000,
};

export interface DiskUsage {
  readonly capacityBytes: number;
  readonly availableBytes: number;
}

/** The result of an image garbage collection. */
export interface ImageCollection {
  /** The usage of the images' file system before the collection. */
  readonly disk: DiskUsage;
  /** Bytes to free so that disk usage falls to the low threshold. 0 if usage was below the high threshold. */
  readonly wantedBytes: number;
  readonly freedBytes: number;
  /** The ids of removed images. */
  readonly images: readonly string[];
}

export interface ImageCredentials {
  readonly username: string;
  readonly password: string;
  /** An OAuth 2 refresh token for the registry's token server. Takes precedence over the password. */
  readonly identityToken?: string;
  readonly serverAddress?: string;
}

export interface SizedStream {
  readonly size: number;
  readonly content: Readable;
}

/** An image whose layers are read on demand. */
export interface ImageContent {
  readonly config: Buffer;
  /** The digests of the uncompressed layers, as the configuration lists them. */
  readonly layers: readonly string[];
  /** The content may be compressed, and is not verified. The caller reads or destroys it. */
  openLayer(digest: string): Promise<SizedStream>;
}
