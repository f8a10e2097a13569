import fs from 'node:fs/promises';
import os from 'node:os';
import { ignoreMissing } from '#host';

/** Access to /proc/sys and /sys, replaced in tests. Paths are absolute. */
export interface HostFiles {
  /** Content without the final newline. Rejects if the file does not exist. */
  read(path: string): Promise<string>;
  write(path: string, value: string): Promise<void>;
  /** Names in a directory; empty if it does not exist. */
  list(path: string): Promise<readonly string[]>;
  /** The host's interfaces with IPv4 addresses. */
  interfaces(): Promise<readonly { readonly name: string; readonly address: string }[]>;
}

export const hostFiles: HostFiles = {
  read: async (path) => (await fs.readFile(path, 'utf8')).trim(),
  write: (path, value) => fs.writeFile(path, value),
  list: async (path) => (await fs.readdir(path).catch(ignoreMissing)) ?? [],
  interfaces: async () =>
    Object.entries(os.networkInterfaces()).flatMap(([name, addresses]) =>
      (addresses ?? []).flatMap(({ family, address }) => (family === 'IPv4' ? [{ name, address }] : [])),
    ),
};
