import { type VersionedObject } from '../../../core/cache/versioned-object';

/**
 * Remembers encoded objects up to a total size. Objects that are no longer in use elsewhere are forgotten.
 *
 * There are two generations. Whatever is used moves to the young one. When that is full, the old one is dropped and the young one
 * becomes the old one.
 */
export class EncodedObjects {
  private young = new WeakMap<VersionedObject, Buffer>();
  private old = new WeakMap<VersionedObject, Buffer>();
  private youngBytes = 0;

  /** At most `maximumBytes` are remembered, in addition to one object. */
  constructor(
    private readonly encode: (object: VersionedObject) => Buffer,
    private readonly maximumBytes: number,
  ) {}

  get(object: VersionedObject): Buffer {
    const known = this.young.get(object);
    if (known !== undefined) return known;
    const encoded = this.old.get(object) ?? this.encode(object);
    if (this.youngBytes + encoded.length > this.maximumBytes / 2) {
      this.old = this.young;
      this.young = new WeakMap();
      this.youngBytes = 0;
    }
    this.young.set(object, encoded);
    this.youngBytes += encoded.length;
    return encoded;
  }
}
