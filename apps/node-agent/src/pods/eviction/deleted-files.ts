import { readdir, readFile, readlink, stat, statfs } from 'node:fs/promises';
import { type DirectorySize, ignoreCodes } from '#host';

/** Processes and their files come and go, and an agent without root may not look at all of them. */
const ignoreUnreachable = ignoreCodes('ENOENT', 'ESRCH', 'ENODEV', 'ESTALE', 'EACCES', 'EPERM');

/** The files on the disk of `directory` that the processes of a cgroup have deleted, but keep open. No directory lists them. */
export async function deletedOpenFiles(cgroup: string, directory: string): Promise<DirectorySize> {
  const read = (root: string) => readFile(`${root}${cgroup}/cgroup.procs`, 'utf8').catch(ignoreUnreachable);
  const pids = cgroup && ((await read('/sys/fs/cgroup')) ?? (await read('/sys/fs/cgroup/cpuacct')));
  const bytesByInode = new Map<number, number>();
  const count = async (link: string): Promise<void> => {
    if (!(await readlink(link)).endsWith(' (deleted)')) return;
    const [file, ownDisk, disk] = await Promise.all([stat(link), statfs(link), statfs(directory)]);
    // An overlay has a device number of its own, but the size of the disk below it.
    if (ownDisk.blocks === disk.blocks) bytesByInode.set(file.ino, file.blocks * 512);
  };
  for (const pid of pids?.match(/\d+/g) ?? [])
    for (const fd of (await readdir(`/proc/${pid}/fd`).catch(ignoreUnreachable)) ?? [])
      await count(`/proc/${pid}/fd/${fd}`).catch(ignoreUnreachable);
  return {
    usedBytes: [...bytesByInode.values()].reduce((sum, bytes) => sum + bytes, 0),
    inodesUsed: bytesByInode.size,
  };
}
