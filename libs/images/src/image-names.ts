import { type ImageRecord } from './catalog';
import { formatReference, parseReference, type Reference, repositoryOf } from './reference';

/** Finds an image by reference or by ID, of which at least the first 12 digits are needed. */
export function findImage(images: readonly ImageRecord[], image: string): ImageRecord | undefined {
  const [, hex] = /^(?:sha256:)?([0-9a-f]{12,64})$/.exec(image) ?? [];
  if (hex !== undefined) {
    const found = images.filter(({ id }) => id.startsWith(`sha256:${hex}`));
    if (found.length === 1) return found[0];
  }
  const reference = parseReference(image);
  if (reference === undefined) return undefined;
  const { tag, digest } = namesOf(reference);
  return images.find(({ tags, digests }) =>
    digest === undefined ? tags.includes(tag ?? '') : digests.includes(digest),
  );
}

/** The tag or digest name under which a reference is listed. If it has a digest, its tag is ignored. */
export function namesOf(reference: Reference): { readonly tag?: string; readonly digest?: string } {
  if (reference.digest !== undefined) return { digest: `${repositoryOf(reference)}@${reference.digest}` };
  return { tag: formatReference(reference) };
}

/** Adds an image, or merges it with the existing one of the same ID. Its tags are removed from other images. */
export function withImage(images: readonly ImageRecord[], added: ImageRecord): ImageRecord[] {
  const existing = images.find(({ id }) => id === added.id);
  const others = images.filter(({ id }) => id !== added.id).map((image) => withoutTags(image, added.tags));
  if (existing === undefined) return [...others, added];
  const union = (one: readonly string[], other: readonly string[]): string[] => [...new Set([...one, ...other])];
  return [
    ...others,
    {
      ...existing,
      tags: union(existing.tags, added.tags),
      digests: union(existing.digests, added.digests),
      ...(added.pulledDigests && { pulledDigests: { ...existing.pulledDigests, ...added.pulledDigests } }),
      blobs: union(existing.blobs, added.blobs),
      isPinned: existing.isPinned || added.isPinned,
    },
  ];
}

/** Removes tags from an image. Without tags it is no longer pinned. */
function withoutTags(image: ImageRecord, taken: readonly string[]): ImageRecord {
  const tags = image.tags.filter((tag) => !taken.includes(tag));
  if (tags.length === image.tags.length) return image;
  return { ...image, tags, isPinned: image.isPinned && tags.length > 0 };
}

/** Removes a name from an image. Undefined if the image should be removed as well. */
export function withoutName(image: ImageRecord, name: string): ImageRecord | undefined {
  const reference = parseReference(name);
  // An ID stands for the image with all its names.
  if (reference === undefined || !isName(image, reference)) return undefined;
  const { tag, digest } = namesOf(reference);
  const left = {
    ...image,
    tags: image.tags.filter((one) => one !== tag),
    digests: image.digests.filter((one) => one !== digest),
  };
  // As in Docker, an image is removed with its last tag although it still has the digest under which it was pulled.
  const isUntagged = digest === undefined ? left.tags.length === 0 : left.tags.length + left.digests.length === 0;
  return isUntagged ? undefined : left;
}

function isName({ tags, digests }: ImageRecord, reference: Reference): boolean {
  const { tag, digest } = namesOf(reference);
  return digest === undefined ? tags.includes(tag ?? '') : digests.includes(digest);
}
