import { declareCustomResource } from '#api';
import { type KubernetesObject } from '#machinery';
import { digestOf } from '../../src/content/digest';
import { uploadNamePrefix } from '../../src/image-service';

export interface ImageVersion {
  /** The digest of the image's configuration. */
  readonly id: string;
  /** The digests of the uncompressed layers, lowest first. The configurations and layers of other platforms follow. */
  readonly layers: readonly string[];
  /** Such as `linux/arm64`. Older servers did not record them. */
  readonly platforms?: readonly string[];
  /** Compressed, as the servers store it. */
  readonly bytes: number;
  readonly uploadedAt: string;
  readonly uploadedBy: string;
}

/** One image name of a namespace. Only the gateway writes its spec. */
export interface UploadedImage extends KubernetesObject {
  readonly spec: {
    /** Normalized, with a tag. */
    readonly image: string;
    /** The current version comes first. The others stay while workloads or their rollout histories use them. */
    readonly versions: readonly ImageVersion[];
  };
}

export const uploadedImages = declareCustomResource<UploadedImage>('images.nestor.dev/v1alpha1', 'UploadedImage', {
  namespaced: true,
});

export function shortId(digest: string): string {
  return digest.slice('sha256:'.length).slice(0, 12);
}

/** The name of the UploadedImage for a normalized image name. */
export function objectNameOf(image: string): string {
  const readable = image.slice(image.lastIndexOf('/') + 1).slice(0, 50);
  return `${readable.toLowerCase().replace(/[^a-z0-9]+/g, '-')}-${shortId(digestOf(image))}`;
}

/** The digests of all configurations and layers, each once. */
export function blobsOf(versions: readonly Pick<ImageVersion, 'id' | 'layers'>[]): string[] {
  return [...new Set(versions.flatMap(({ id, layers }) => [id, ...layers]))];
}

/** The only name of an uploaded image in a node's runtime, so that it cannot hide an image of another namespace. */
export function nameOnNode(namespace: string, id: string): string {
  return `${uploadNamePrefix}${namespace}:${id.slice('sha256:'.length)}`;
}
