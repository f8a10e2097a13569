import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type DataDirectory } from './data-directory';

/** Set in processes that nestor starts in a user namespace. The value is the directory of the namespace. */
export const namespaceVariable = 'NESTOR_NODE_NAMESPACE';

/** The directory of the user namespace that this process runs in. Undefined outside a namespace of nestor. */
export function ownNamespace(env: NodeJS.ProcessEnv = process.env): string | undefined {
  return env[namespaceVariable];
}

/** Whether this process runs without root and outside a namespace of nestor. */
export function isUnprivileged(): boolean {
  return process.platform === 'linux' && process.getuid?.() !== 0 && ownNamespace() === undefined;
}

/** Whether commands on the data directory must run in its user namespace. */
export function hasNamespace(directory: DataDirectory): boolean {
  return isUnprivileged() && existsSync(namespaceOf(directory));
}

/** Subdirectory of the data directory. A purge inside the namespace keeps it, because it is still in use. */
export const namespaceFolder = 'namespace';

export function namespaceOf({ root }: DataDirectory): string {
  return join(root, namespaceFolder);
}
