import { addAbortSignal, Readable } from 'node:stream';
import { type DataDirectory } from '#cluster';
import { UserError } from '#machinery';
import { type BackupManifest, type Manifest, unpack } from '#snapshot';
import { decrypt } from './encryption';
import { type BackupLocation } from './location';
import { checkBackup } from './read-backup';

export type ServerManifest = Manifest & { readonly backup: BackupManifest };

export interface UnpackOptions {
  /** The folders of the volumes and uploaded images to unpack. Default: all. */
  readonly trees?: ReadonlySet<string>;
  /** Gets each folder that restic cannot read, which is then left out. An archive is intact as a whole, or not at all. */
  readonly onUnreadable?: (tree: string, reason: string) => void;
}

/** The restic repository responds, but the data of a volume or an image cannot be read from it. */
export class UnreadableDataError extends UserError {}

/** A backup that can be read, whatever its format. Failures are `UserError`s that name it. */
export interface SavedBackup {
  readonly url: string;
  /** Whether `unpack` first writes the holes of sparse files as zeros, and then copies their volume to get them back. Default: no. */
  fillsHoles?(): Promise<boolean>;
  /** Passes its archive to `use`, which checks it with `readArchive`. Each call reads it from its start. */
  read(use: (archive: AsyncIterable<Buffer>) => Promise<Manifest>): Promise<ServerManifest>;
  /** Verifies and unpacks it in the staging folders of the directory, which must exist. */
  unpack(directory: DataDirectory, note: (message: string) => void, options?: UnpackOptions): Promise<ServerManifest>;
}

export function savedAsArchive(
  location: BackupLocation,
  name: string,
  key: Buffer | undefined,
  signal?: AbortSignal,
): SavedBackup {
  const url = location.urlOf(name);
  const read: SavedBackup['read'] = (use) =>
    checkBackup(url, () => {
      const archive = decrypt(location.read(name), key, url);
      return use(signal ? addAbortSignal(signal, Readable.from(archive)) : archive);
    });
  return {
    url,
    read,
    unpack: (directory, note, options) => read((archive) => unpack(archive, directory, note, options?.trees)),
  };
}
