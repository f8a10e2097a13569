import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { holdHostMutex } from '#process';
import { identityDirectory } from './node-process';

// What `nestor node join` leaves for `nestor node reset`.

/** The agent's settings after which its devices, rules and containers are named. */
export interface WorkerNetwork {
  readonly clusterName: string;
  readonly clusterCidr: string;
}

const recordFile = (dataDir: string): string => join(identityDirectory(dataDir), 'network.json');

export function writeWorkerNetwork(dataDir: string, network: WorkerNetwork): Promise<void> {
  return writeFileAtomically(recordFile(dataDir), JSON.stringify(network));
}

/** Undefined for an agent that was started by hand, or by an older version. */
export async function readWorkerNetwork(dataDir: string): Promise<WorkerNetwork | undefined> {
  const text = await readPrivateFile(recordFile(dataDir));
  return text === undefined ? undefined : (JSON.parse(text) as WorkerNetwork);
}

/** Undefined while another process has the lock. */
export function lockWorker(dataDir: string): ReturnType<typeof holdHostMutex> {
  return holdHostMutex(`worker ${realpathSync(dataDir)}`);
}
