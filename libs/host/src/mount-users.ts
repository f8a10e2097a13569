import { readdir, readFile, readlink } from 'node:fs/promises';
import { ignoreCodes } from './files';

const isGone = ignoreCodes('ENOENT', 'ESRCH', 'EINVAL', 'EACCES');

/** The processes of the mount namespaces whose /proc/PID/mountinfo (proc(5)) passes the test. This finds containers of any runtime. */
export async function findMountUsers(isUser: (mountInfo: string) => boolean): Promise<{ readonly pid: number }[]> {
  const pids = (await readdir('/proc')).map(Number).filter(Number.isInteger);
  const all = await Promise.all(
    pids.map(async (pid) => ({ pid, namespace: await readlink(`/proc/${pid}/ns/mnt`).catch(isGone) })),
  );
  const users: { pid: number }[] = [];
  for (const [namespace, processes] of Map.groupBy(all, (one) => one.namespace)) {
    if (namespace === undefined) continue;
    const mountInfo = await readFile(`/proc/${processes[0]!.pid}/mountinfo`, 'utf8').catch(isGone);
    if (isUser(mountInfo ?? '')) users.push(...processes);
  }
  return users;
}
