import { randomBytes } from 'node:crypto';
import { type ServerDirectory } from '#cluster';
import { makePrivateDirectory, readOptional, readPrivateFile, writeFileAtomically } from '#host';
import { UserError } from '#machinery';
import { type LocalServer } from '../../machine/local-server';

/** Makes a new cluster encrypt its Secrets. Joining servers and backups get the file with the rest of `authority`. */
export async function createEncryptionKey({ authority, encryptionFile }: ServerDirectory): Promise<void> {
  const configuration = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aesgcm: { keys: [{ name: nestor, secret: ${randomBytes(32).toString('base64')} }] }
      - identity: {}
`;
  await makePrivateDirectory(authority);
  await writeFileAtomically(encryptionFile, configuration);
}

/** @throws UserError if the user's own configuration replaces the generated one, and cannot read the Secrets that exist */
export async function checkEncryptionKey({ directory: { encryptionFile }, config }: LocalServer): Promise<void> {
  const own = config.environmentOf('gateway')['ENCRYPTION_PROVIDER_CONFIG'];
  if (own === undefined) return;
  const [, key] = /secret: ([\w+/=]+)/.exec((await readPrivateFile(encryptionFile)) ?? '') ?? [];
  if (key === undefined || (await readOptional(own))?.includes(key)) return;
  throw new UserError(
    `${own}, the file of ENCRYPTION_PROVIDER_CONFIG, lacks the key that has encrypted this cluster's Secrets. ` +
      `Copy the provider from ${encryptionFile}, or move that file away if all Secrets have been written with another key since`,
  );
}
