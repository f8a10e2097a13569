import { readFile } from 'node:fs/promises';
import { interfacesOfMachine } from '#runtime';
import { type FileSystems } from './file-systems';
import { type MachineDetails } from './summary';

/** @param directory on the file system of the pods */
export async function machineDetails(directory: string, fileSystems: FileSystems): Promise<MachineDetails> {
  const [interfaces, fileSystem, counts] = await Promise.all([
    interfacesOfMachine(),
    fileSystems.usageOf(directory),
    processCounts(),
  ]);
  return { interfaces, ...(fileSystem === undefined ? {} : { fileSystem }), ...counts };
}

/** Threads count as processes, because each has a process ID. */
export async function processCounts(): Promise<Pick<MachineDetails, 'maxProcesses' | 'processes'>> {
  const number = async (file: string): Promise<number> => Number(await readFile(file, 'utf8'));
  const [maxPid, maxThreads, load] = await Promise.all([
    number('/proc/sys/kernel/pid_max'),
    number('/proc/sys/kernel/threads-max'),
    readFile('/proc/loadavg', 'utf8'),
  ]);
  // The fourth field is `running/all` threads.
  return { maxProcesses: Math.min(maxPid, maxThreads), processes: Number(/\d+\/(\d+)/.exec(load)?.[1] ?? 0) };
}
