import { createCipheriv, createDecipheriv, createHash, randomBytes, scryptSync } from 'node:crypto';
import { UserError } from '#machinery';
import { ArchiveError } from '#snapshot';
import { BlockBuffer, type WriteChunk } from './location';

// The STREAM construction with AES-256-GCM. Each file has its own key, from scrypt and a random salt. The nonce of a segment has its
// number and says whether it is the last, so segments cannot be reordered, dropped or cut off unnoticed.
//
//   magic | salt (16) | key check (16) | checksum of the header (8) | segments, each followed by its tag (16)
//
// The key check tells a wrong key from damaged data, and the checksum tells a damaged header from a wrong key.

const magic = Buffer.from('nestor-encrypted-1\n');
const SALT_BYTES = 16;
const CHECKSUM_BYTES = 8;
const HEADER_BYTES = magic.length + SALT_BYTES + 16 + CHECKSUM_BYTES;
const SEGMENT_BYTES = 64 << 10;
const TAG_BYTES = 16;

/** Encrypts what `produce` writes. */
export async function encrypt(
  secret: Buffer,
  write: WriteChunk,
  produce: (write: WriteChunk) => Promise<void>,
): Promise<void> {
  const { key, header } = derive(secret, randomBytes(SALT_BYTES));
  const pending = new BlockBuffer();
  let index = 0;
  const seal = (isLast: boolean): Promise<void> => {
    const cipher = createCipheriv('aes-256-gcm', key, nonceOf(index++, isLast));
    return write(Buffer.concat([cipher.update(pending.take(SEGMENT_BYTES)), cipher.final(), cipher.getAuthTag()]));
  };
  await write(header);
  await produce(async (chunk) => {
    pending.add(chunk);
    while (pending.length > SEGMENT_BYTES) await seal(false);
  });
  await seal(true);
}

/**
 * Yields only authenticated bytes. Without a secret, it passes on a file that is not encrypted.
 * @param url names the file in errors
 * @throws UserError if the secret does not fit the file, or ArchiveError
 */
export async function* decrypt(
  source: AsyncIterable<Buffer>,
  secret: Buffer | undefined,
  url: string,
): AsyncGenerator<Buffer> {
  const pending = new BlockBuffer();
  let key: Buffer | undefined;
  let isPlain = false;
  let index = 0;
  const open = (fileKey: Buffer, isLast: boolean): Buffer => {
    const segment = pending.take(SEGMENT_BYTES + TAG_BYTES);
    const offset = HEADER_BYTES + index * (SEGMENT_BYTES + TAG_BYTES);
    try {
      const decipher = createDecipheriv('aes-256-gcm', fileKey, nonceOf(index++, isLast), { authTagLength: TAG_BYTES });
      decipher.setAuthTag(segment.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(segment.subarray(0, -TAG_BYTES)), decipher.final()]);
    } catch {
      throw damaged(isLast ? 'its end is missing or was changed' : `the data after byte ${offset} was changed`);
    }
  };
  for await (const chunk of source) {
    pending.add(chunk);
    if (key === undefined && !isPlain) {
      if (pending.length < HEADER_BYTES) continue;
      const header = pending.take(HEADER_BYTES);
      key = keyOf(header, secret, url);
      isPlain = key === undefined;
      if (isPlain) yield header;
    }
    if (key === undefined) yield pending.take();
    else while (pending.length > SEGMENT_BYTES + TAG_BYTES) yield open(key, false);
  }
  if (key !== undefined) yield open(key, true);
  else if (!isPlain) throw new ArchiveError('truncated', `is cut off: it has only ${pending.length} bytes`);
}

function keyOf(header: Buffer, secret: Buffer | undefined, url: string): Buffer | undefined {
  const isEncrypted = header.subarray(0, magic.length).equals(magic);
  if (secret === undefined) {
    if (isEncrypted) throw new UserError(`${url} is encrypted; name the file with its key with --key-file`);
    return undefined;
  }
  // Whoever can write to the location could otherwise replace an encrypted backup by their own.
  if (!isEncrypted)
    throw new UserError(
      `${url} is not encrypted, or its header is damaged; if it was written without a key, omit --key-file`,
    );
  if (!withChecksum(header.subarray(0, -CHECKSUM_BYTES)).equals(header)) throw damaged('its header was changed');
  const derived = derive(secret, header.subarray(magic.length, magic.length + SALT_BYTES));
  if (!derived.header.equals(header)) throw new UserError(`wrong key: ${url} was encrypted with another one`);
  return derived.key;
}

function derive(secret: Buffer, salt: Buffer): { key: Buffer; header: Buffer } {
  const derived = scryptSync(secret, salt, 48, { N: 2 ** 14, r: 8, p: 1 });
  return { key: derived.subarray(0, 32), header: withChecksum(Buffer.concat([magic, salt, derived.subarray(32)])) };
}

function withChecksum(bytes: Buffer): Buffer {
  return Buffer.concat([bytes, createHash('sha256').update(bytes).digest().subarray(0, CHECKSUM_BYTES)]);
}

function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce[11] = Number(isLast);
  return nonce;
}

function damaged(what: string): ArchiveError {
  return new ArchiveError('damaged', `is damaged: ${what}; use another backup`);
}
