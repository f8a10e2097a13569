import fs from 'node:fs/promises';
import os from 'node:os';
import { ignoreMissing } from '#host';
import { type Logger } from '#telemetry';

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

/** Sets a sysctl such as `net/ipv4/ip_forward`, unless it already has the value. Returns false if that fails. */
export async function ensureSysctl(
  { files, logger }: { readonly files: HostFiles; readonly logger: Logger },
  name: string,
  value: string,
): Promise<boolean> {
  try {
    if ((await files.read(`/proc/sys/${name}`)) !== value) await files.write(`/proc/sys/${name}`, value);
    return true;
  } catch (error) {
    logger.debug({ err: error, sysctl: name }, 'a sysctl cannot be set');
    return false;
  }
}
