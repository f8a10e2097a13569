import { join } from 'node:path';
import { measureDirectory, withFolderView } from '#host';
import { endOfArchive } from '#images/tar';
import { errorMessage, formatBytes, isObject, terminalText, tryParseJson } from '#machinery';
import { type BackupManifest, type LocalVolume } from '#snapshot';
import { type LocalVolumes } from '../local-volumes';
import { type StoredVolume, volumeTree } from '../read-backup';
import { findSpecialFiles, MAX_HOLE_BYTES, type SpecialFileScan } from '../special-files';
import { LocalVolumeCopies } from '../volume-copies';
import { type CopyReport, type VolumeSource } from '../volume-source';
import { tagsOfVolumes } from './catalog';
import { type ResticRepository } from './repository';
import { MAX_ERROR_LENGTH } from './restic-process';

/** Where one machine's volumes go. */
export interface UploadTarget {
  readonly repository: ResticRepository;
  /** The name of the backup. */
  readonly backup: string;
  readonly claims: BackupManifest['volumes'];
  readonly signal: AbortSignal;
}

const BINARY_LINKS_SINCE = '0.16.1';
/** The file in a snapshot of a worker's volumes. */
const WORKER_ARCHIVE = 'volumes.tar';

/**
 * Sends a server's volumes to the repository, and writes no tar entries. Each group is first fixed as copies and btrfs snapshots. `finish` then
 * uploads them all as one snapshot, while no pod is paused.
 * @param cache held with `withBackupCache`
 */
export async function uploadFromServer(
  local: LocalVolumes,
  cache: string,
  target: UploadTarget,
): Promise<VolumeSource> {
  const copies = new LocalVolumeCopies(cache, target.signal);
  await copies.keepOnly(local.onDisk.map(({ name }) => name));
  await local.clearSnapshots();
  const fixed: LocalVolume[] = [];
  const stored = new Map<string, StoredVolume>();
  const specialFiles = new Map<string, SpecialFileScan>();
  let addedBytes = 0;

  /** The volumes that restic can read in reasonable time. The others get a flaw. */
  async function selectReadable(volumes: readonly LocalVolume[], { flaws }: CopyReport): Promise<LocalVolume[]> {
    const readable: LocalVolume[] = [];
    for (const volume of volumes) {
      const found = await findSpecialFiles(volume.directory);
      // rsync leaves device files out of the copy, so keep what the scan of the original volume found.
      specialFiles.set(volume.name, {
        ...found,
        hasDevices: found.hasDevices || specialFiles.get(volume.name)?.hasDevices === true,
      });
      if (found.holeBytes <= MAX_HOLE_BYTES) readable.push(volume);
      else
        flaws.set(
          volume.name,
          `it is left out, because its sparse files have holes of more than ${formatBytes(MAX_HOLE_BYTES)}`,
        );
    }
    return readable;
  }

  /** @param pass what is read: copies and btrfs snapshots, or the volumes themselves while their pods run or are paused */
  async function upload(
    all: readonly LocalVolume[],
    report: CopyReport,
    pass: 'fixed' | 'running' | 'paused',
  ): Promise<void> {
    const volumes = await selectReadable(all, report);
    if (volumes.length === 0) return;
    const paths = new Map(volumes.map(({ name }) => [name, pathOf(name, target)]));
    const view = new Map(volumes.map(({ name, directory }) => [paths.get(name)!, directory]));
    // Nobody should take the inconsistent files of a running volume for a backup of its claim.
    const claims = pass === 'running' ? [] : claimsOf([...paths.keys()], target);
    const labels = { host: local.node, tags: tagsOfVolumes(target.backup, claims) };
    // restic detects changes by timestamps, which writes through mmap may not update. So the paused pass reads every file.
    const options = pass === 'paused' ? ['--force'] : [];
    const snapshot = await withFolderView(join(cache, pass), view, (opened) =>
      target.repository.saveView(opened, labels, options),
    );
    addedBytes += snapshot.addedBytes;
    if (pass === 'running') return;
    for (const { name, directory } of volumes) {
      const path = `/${paths.get(name)}`;
      const { holeBytes, hasDevices, hasBinaryLinks } = specialFiles.get(name)!;
      const { usedBytes: bytes = 0 } = (await measureDirectory(directory)) ?? {};
      stored.set(name, { snapshot: snapshot.id, path, bytes, holeBytes });
      if (hasDevices)
        report.notes.push(`a restore may lack the device files of ${claimsOf([name], target)[0] ?? name}`);
      if (hasBinaryLinks && !(await target.repository.isAtLeast(BINARY_LINKS_SINCE)))
        report.flaws.set(
          name,
          `a symbolic link has a target that is not UTF-8, which needs restic ${BINARY_LINKS_SINCE} or later`,
        );
      const flaw = snapshot.errors === undefined ? undefined : findFlaw(snapshot.errors, path);
      if (flaw !== undefined) report.flaws.set(name, flaw);
    }
  }

  return {
    node: local.node,
    volumes: local.all,
    async copy(request, _write, report, around) {
      const { onDisk: all, inPool } = local.select(request.volumes);
      const onDisk = await selectReadable(all, report);
      const obstacle = onDisk.length === 0 ? undefined : await copies.findObstacle(onDisk);
      if (obstacle === undefined) for (const volume of onDisk) await copies.prepare(volume);
      else if (request.mayPause) {
        const volumes = onDisk.map(({ name }) => claimsOf([name], target)[0] ?? name).join(', ');
        report.notes.push(
          `${obstacle}, so the pods of ${volumes} pause while restic reads all files and uploads the changes`,
        );
        await upload(onDisk, report, 'running');
      }
      await around(async () => {
        await local.whileStill(request, report, async () => {
          if (obstacle !== undefined) return upload(onDisk, report, 'paused');
          await copies.complete(onDisk, report.flaws);
        });
        fixed.push(...inPool, ...(obstacle === undefined ? onDisk.map((volume) => copies.copyOf(volume)) : []));
      });
    },
    async finish(report) {
      const problems: string[] = [];
      try {
        await upload(fixed, report, 'fixed');
      } catch (error) {
        target.signal.throwIfAborted();
        problems.push(errorMessage(error));
      } finally {
        await local.clearSnapshots();
      }
      return { stored, addedBytes, problems };
    },
  };
}

/**
 * Sends a worker's volumes to the repository through this server, as a tar archive for each group. A worker never gets the repository's key,
 * with which it could read the cluster's keys and all other volumes.
 */
export function uploadFromWorker(worker: VolumeSource, target: UploadTarget): VolumeSource {
  const stored = new Map<string, StoredVolume>();
  let addedBytes = 0;
  return {
    node: worker.node,
    volumes: worker.volumes,
    async copy(request, _write, report, around) {
      const labels = { host: worker.node, tags: tagsOfVolumes(target.backup, claimsOf(request.volumes, target)) };
      const sizes = new Map<string, number>();
      const snapshot = await target.repository.saveStream(WORKER_ARCHIVE, labels, async (write) => {
        await worker.copy({ ...request, keepsCopies: true }, write, { ...report, sizes }, around);
        if (sizes.size > 0) await write(endOfArchive);
      });
      if (snapshot === undefined) return;
      addedBytes += snapshot.addedBytes;
      for (const name of request.volumes) {
        const bytes = sizes.get(volumeTree(worker.node, name)) ?? 0;
        stored.set(name, { snapshot: snapshot.id, path: `/${WORKER_ARCHIVE}`, bytes, isArchive: true });
      }
    },
    finish: () => Promise.resolve({ stored, addedBytes, problems: [] }),
  };
}

/** The volume's path in the restic snapshot. It is named after the claim, so that users can find it without Nestor. */
function pathOf(volume: string, target: UploadTarget): string {
  const [claim] = claimsOf([volume], target);
  return claim === undefined ? `unclaimed/${volume}` : `claims/${claim}`;
}

/** A released volume still has the name of its former claim, which may be another volume's by now. */
function claimsOf(volumes: readonly string[], { claims }: UploadTarget): string[] {
  return claims.flatMap(({ name, claim, isBound }) => (isBound && claim && volumes.includes(name) ? claim : []));
}

/** The first of restic's errors that concerns a folder. If it cannot tell, it blames every folder. */
function findFlaw(errors: string, folder: string): string | undefined {
  const items = errors.split('\n').flatMap((line) => {
    const message = tryParseJson(line);
    return isObject(message) && typeof message['item'] === 'string' ? `/${message['item']}/` : [];
  });
  const own = items.find((item) => item.includes(`${folder}/`));
  if (own !== undefined) {
    const file = own.slice(own.indexOf(`${folder}/`) + folder.length + 1, -1);
    return `restic cannot read ${terminalText(file.slice(0, 100)) || 'its folder'}`;
  }
  const areAllKnown = errors.length < MAX_ERROR_LENGTH && items.some((item) => /\/(claims|unclaimed)\//.test(item));
  return areAllKnown ? undefined : 'restic could not read all files of this machine';
}
