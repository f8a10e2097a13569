import { createPrivateKey, createPublicKey, randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { makePrivateDirectory, readOptional, writeFileAtomically } from '#host';
import { isWireGuardKey } from '#network';
import { type Logger } from '#telemetry';

/** The DER bytes that precede an X25519 private key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** Creates the private key if its file is missing or damaged. Resolves with the public key. */
export async function ensureKey(file: string, logger: Logger): Promise<string> {
  let text = (await readOptional(file))?.trim();
  if (text === undefined || !isWireGuardKey(text)) {
    if (text !== undefined) logger.warn({ file }, 'the WireGuard key is damaged: creating a new one');
    text = randomBytes(32).toString('base64');
    await makePrivateDirectory(dirname(file));
    await writeFileAtomically(file, `${text}\n`);
  }
  const key = Buffer.concat([PKCS8_PREFIX, Buffer.from(text, 'base64')]);
  const publicKey = createPublicKey(createPrivateKey({ key, format: 'der', type: 'pkcs8' }));
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('base64');
}
