import { errorMessage } from '#machinery';
import { type Cipher } from './ciphers';

/** The beginning of all encrypted values. */
export const encryptedPrefix = 'k8s:enc:';

/** A value as it was before encryption. */
export interface Decrypted {
  readonly value: Uint8Array;
  /** It was not encrypted with the key that is now used for writing. */
  readonly isStale: boolean;
}

/** One entry of `providers`. */
export interface Provider {
  /** `k8s:enc:aescbc:v1:`; '' for values that are not encrypted. */
  readonly prefix: string;
  readonly keys: readonly { readonly name: string; readonly cipher: Cipher }[];
  /** The error if the value's key has another name. */
  readonly unknownKey: string;
}

export const identity: Provider = { prefix: '', keys: [], unknownKey: '' };

/** Encrypts with the first key of the first provider. */
export function encrypt([provider]: readonly Provider[], value: Uint8Array, storeKey: Uint8Array): Uint8Array {
  const key = provider?.keys[0];
  if (provider === undefined || key === undefined) return value;
  return Buffer.concat([Buffer.from(`${provider.prefix}${key.name}:`), key.cipher.encrypt(value, storeKey)]);
}

/**
 * Decrypts with any provider. Several may fit, since keys are often named `key1`.
 * @throws Error with upstream's text if none does
 */
export function decrypt(providers: readonly Provider[], data: Uint8Array, storeKey: Uint8Array): Decrypted {
  const errors: string[] = [];
  for (const [index, { prefix, keys, unknownKey }] of providers.entries()) {
    if (prefix === '') {
      if (startsWith(data, encryptedPrefix)) continue;
      return { value: data, isStale: index > 0 };
    }
    if (!startsWith(data, prefix)) continue;
    const body = data.subarray(prefix.length);
    const fitting = keys.filter(({ name }) => startsWith(body, `${name}:`));
    if (fitting.length === 0) errors.push(unknownKey);
    for (const key of fitting) {
      try {
        const value = key.cipher.decrypt(body.subarray(Buffer.byteLength(key.name) + 1), storeKey);
        return { value, isStale: index > 0 || key !== keys[0] };
      } catch (error) {
        errors.push(errorMessage(error));
      }
    }
  }
  const distinct = [...new Set(errors)];
  throw new Error(distinct.length > 1 ? `[${distinct.join(', ')}]` : (distinct[0] ?? 'no matching prefix found'));
}

export function startsWith(data: Uint8Array, prefix: string): boolean {
  const bytes = Buffer.from(prefix);
  return data.byteLength >= bytes.byteLength && bytes.equals(data.subarray(0, bytes.byteLength));
}
