import { ApiError, goQuote, internalError } from '#machinery';
import { type KeyValue } from '#store';
import { decodeStored, type SimilarObjects, type VersionedObject } from './versioned-object';

/** A value of the store, and what encryption at rest has found out about it. */
export interface StoredValue extends KeyValue {
  /** It must be written again, because it is not encrypted with the current key. */
  readonly isStale?: boolean;
  /** Why it cannot be decrypted. */
  readonly problem?: string;
}

/** A value that cannot be decrypted. */
export class UnreadableValue extends ApiError {
  constructor(
    readonly key: string,
    private readonly problem: string,
  ) {
    super(internalError(problem).status);
  }

  /** The error of a list that contains the value. */
  inList(): ApiError {
    return internalError(`unable to transform key ${goQuote(this.key)}: ${this.problem}`);
  }
}

const encryptedPrefix = Buffer.from('k8s:enc:');

/** @throws UnreadableValue, or SyntaxError if it is no object */
export function decodeValue(
  { key, value, modRevision, problem }: StoredValue,
  similar?: SimilarObjects,
): VersionedObject {
  if (problem !== undefined) throw new UnreadableValue(key, problem);
  if (encryptedPrefix.equals(value.subarray(0, encryptedPrefix.length))) {
    throw new UnreadableValue(key, 'identity transformer tried to read encrypted data');
  }
  return decodeStored(key, value, modRevision, similar);
}
