import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import nacl from 'tweetnacl';

/** Encrypts values with one key, in the format of upstream's provider of the same name. */
export interface Cipher {
  encrypt(value: Uint8Array, storeKey: Uint8Array): Uint8Array;
  /** @throws Error if the value was encrypted with another key */
  decrypt(data: Uint8Array, storeKey: Uint8Array): Uint8Array;
}

const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const BLOCK_BYTES = 16;

function requireLength(data: Uint8Array, least: number): void {
  if (data.byteLength < least) throw new Error('the stored data was shorter than the required size');
}

/** AES-GCM. The key in the store is authenticated, so that nobody can copy the value to another object. */
export function aesgcm(secret: Buffer): Cipher {
  const algorithm = `aes-${secret.byteLength * 8}-gcm` as 'aes-256-gcm';
  return {
    encrypt(value, storeKey) {
      const nonce = randomBytes(NONCE_BYTES);
      const cipher = createCipheriv(algorithm, secret, nonce).setAAD(storeKey);
      return Buffer.concat([nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()]);
    },
    decrypt(data, storeKey) {
      requireLength(data, NONCE_BYTES + TAG_BYTES);
      const decipher = createDecipheriv(algorithm, secret, data.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
      decipher.setAAD(storeKey).setAuthTag(data.subarray(-TAG_BYTES));
      try {
        return Buffer.concat([decipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
      } catch (error) {
        throw new Error('cipher: message authentication failed', { cause: error });
      }
    },
  };
}

/** AES-CBC with PKCS#7 padding, and without authentication. */
export function aescbc(secret: Buffer): Cipher {
  const algorithm = `aes-${secret.byteLength * 8}-cbc`;
  return {
    encrypt(value) {
      const iv = randomBytes(BLOCK_BYTES);
      const cipher = createCipheriv(algorithm, secret, iv);
      return Buffer.concat([iv, cipher.update(value), cipher.final()]);
    },
    decrypt(data) {
      requireLength(data, BLOCK_BYTES);
      if (data.byteLength % BLOCK_BYTES !== 0) {
        throw new Error('the stored data is not a multiple of the block size');
      }
      const decipher = createDecipheriv(algorithm, secret, data.subarray(0, BLOCK_BYTES));
      try {
        return Buffer.concat([decipher.update(data.subarray(BLOCK_BYTES)), decipher.final()]);
      } catch (error) {
        throw new Error('invalid padding on input', { cause: error });
      }
    },
  };
}

/** XSalsa20 and Poly1305. */
export function secretbox(secret: Buffer): Cipher {
  const { nonceLength, overheadLength } = nacl.secretbox;
  return {
    encrypt(value) {
      const nonce = randomBytes(nonceLength);
      return Buffer.concat([nonce, nacl.secretbox(value, nonce, secret)]);
    },
    decrypt(data) {
      requireLength(data, nonceLength + overheadLength);
      const value = nacl.secretbox.open(data.subarray(nonceLength), data.subarray(0, nonceLength), secret);
      // Upstream's text, whatever the reason.
      if (value === null) throw new Error('output array was not large enough for encryption');
      return value;
    },
  };
}
