import { type KubernetesObject } from '#machinery';
import { type KeyValue } from '#store';
import { type SimilarObjects, storedAs, type VersionedObject } from './versioned-object';

interface Write {
  readonly object: KubernetesObject;
  readonly value: Uint8Array;
}

/** The objects that this gateway is writing. Their events need not be decoded, because the writer still has the object. */
export class OwnWrites {
  private readonly writes = new Map<string, Write>();

  /**
   * Call this before a write, and the returned function after it.
   * @param value the encoded object. The object must not change after it has been written
   */
  begin(key: string, object: KubernetesObject, value: Uint8Array): () => void {
    const write = { object, value };
    this.writes.set(key, write);
    return () => {
      if (this.writes.get(key) === write) this.writes.delete(key);
    };
  }

  /** The object of an event. Undefined if it must be decoded. */
  find({ key, value, modRevision }: KeyValue, similar?: SimilarObjects): VersionedObject | undefined {
    const write = this.writes.get(key);
    if (write === undefined || Buffer.compare(write.value, value) !== 0) return undefined;
    return storedAs(key, write.object, value, modRevision, similar);
  }
}
