import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, readlink } from 'node:fs/promises';
import path from 'node:path';
import { type Clock, pollUntil } from '#machinery';
import { exists, ignoreCodes } from '#host';
import { Layout } from './layout';
import { isAlive, processWithParent, type ProcessRef, signalProcess } from './processes';
import { NativeRecords } from './records';

const pollMs = 2;
/** A process stops only when its system call has returned. */
const stopLimitMs = 10_000;
const isGone = ignoreCodes('ENOENT', 'ESRCH');
/** Reads process IDs, and resumes them in reverse order when its input ends. */
const resumeScript = 'while read -r pid; do set -- "$pid" "$@"; done; kill -CONT "$@"';

/**
 * Runs `work` while the containers that may write to certain paths of the host are stopped. Uses SIGSTOP, because containers have no
 * freezer cgroup without root.
 * @param directory contains one directory for each node of the cluster
 * @param work gets the number of paused containers
 */
export async function whileNativeWritersPause<T>(
  directory: string,
  isProtected: (hostPath: string) => boolean,
  clock: Clock,
  work: (containers: number) => Promise<T>,
): Promise<T> {
  const writers = await findWriters(directory, isProtected);
  return whileContainersStop(writers, clock, () => work(writers.length));
}

/** Runs `work` while the containers of these processes are stopped. They are resumed even if this process is killed. */
export async function whileContainersStop<T>(
  writers: readonly Pick<ProcessRef, 'pid'>[],
  clock: Clock,
  work: () => Promise<T>,
): Promise<T> {
  if (writers.length === 0) return work();
  const stopped = new Map<number, ProcessRef>();
  const guard = spawn('/bin/sh', ['-c', resumeScript], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  await once(guard, 'spawn');
  // Without the guard, this process still resumes them.
  guard.stdin.on('error', () => undefined);
  try {
    // A process may start another one until it has stopped.
    const hasPaused = await pollUntil(clock, { timeoutMs: stopLimitMs, intervalMs: pollMs }, async () => {
      const areAllStopped = (await Promise.all([...stopped.keys()].map(isStopped))).every(Boolean);
      const running = (await processesOf(writers)).filter(({ pid }) => !stopped.has(pid));
      if (areAllStopped && running.length === 0) return true;
      for (const one of running) stopped.set(one.pid, one);
      guard.stdin.write(running.map(({ pid }) => `${pid}\n`).join(''));
      for (const one of stopped.values()) await signalProcess(one, 'SIGSTOP');
      return false;
    });
    if (!hasPaused) throw new Error(`containers have not paused within ${stopLimitMs / 1000} s`);
    return await work();
  } finally {
    // Resume children before their parents: a shell with job control would treat a stopped child as a suspended job.
    for (const one of [...stopped.values()].reverse()) await signalProcess(one, 'SIGCONT');
    guard.kill('SIGKILL');
  }
}

/** The main processes of the containers. */
async function findWriters(directory: string, isProtected: (hostPath: string) => boolean): Promise<ProcessRef[]> {
  const writers: ProcessRef[] = [];
  for (const name of (await exists(directory)) ? await readdir(directory) : []) {
    const records = new NativeRecords(new Layout(path.join(directory, name)));
    await records.load();
    for (const { config, main } of records.containers.values()) {
      const mayWrite = config.mounts.some(({ hostPath, readOnly }) => !readOnly && isProtected(hostPath));
      if (mayWrite && main !== undefined && (await isAlive(main))) writers.push(main);
    }
  }
  return writers;
}

/** The processes in the containers' mount namespaces, which include those of exec, and their descendants. Parents come first. */
async function processesOf(mains: readonly Pick<ProcessRef, 'pid'>[]): Promise<ProcessRef[]> {
  const namespaces = new Set(await Promise.all(mains.map(({ pid }) => mountNamespaceOf(pid))));
  namespaces.delete(undefined);
  namespaces.delete(await mountNamespaceOf(process.pid));
  const pids = (await readdir('/proc')).map(Number).filter(Number.isInteger);
  const all = (await Promise.all(pids.map(processWithParent))).filter((one) => one !== undefined);
  const ofEach = await Promise.all(all.map(({ pid }) => mountNamespaceOf(pid)));
  const found = new Set<ProcessRef>(all.filter((_, index) => namespaces.has(ofEach[index])));
  for (const { pid } of found) for (const one of all) if (one.parent === pid) found.add(one);
  return [...found].sort((a, b) => Number(a.startTime) - Number(b.startTime));
}

function mountNamespaceOf(pid: number): Promise<string | undefined> {
  return readlink(`/proc/${pid}/ns/mnt`).catch(ignoreCodes('ENOENT', 'ESRCH', 'EACCES', 'EPERM'));
}

/** Also true for a process that has ended, or that waits in vfork(2) for a child, which may be stopped. */
async function isStopped(pid: number): Promise<boolean> {
  for (const thread of (await readdir(`/proc/${pid}/task`).catch(isGone)) ?? []) {
    const read = async (file: string): Promise<string> =>
      (await readFile(`/proc/${pid}/task/${thread}/${file}`, 'latin1').catch(isGone)) ?? '';
    const state = /^State:\s+(\w)/m.exec(await read('status'))?.[1] ?? 'X';
    if (!'TtZX'.includes(state) && !(state === 'D' && /clone|fork/.test(await read('wchan')))) return false;
  }
  return true;
}
